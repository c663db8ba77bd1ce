// Builders for dashboard panels. Every panel queries the Prometheus data source that the user selects.

import type { Builder } from '@grafana/grafana-foundation-sdk/cog';
import {
  LegendDisplayMode,
  LegendPlacement,
  StackingConfigBuilder,
  StackingMode,
  TooltipDisplayMode,
  VisibilityMode,
  VizLegendOptionsBuilder,
  VizTooltipOptionsBuilder,
} from '@grafana/grafana-foundation-sdk/common';
import {
  type AnnotationQuery,
  AnnotationQueryBuilder,
  type Dashboard,
  DashboardBuilder,
  DashboardCursorSync,
  DashboardLinkBuilder,
  DatasourceVariableBuilder,
  MappingType,
  QueryVariableBuilder,
  RowBuilder,
  ThresholdsConfigBuilder,
  ThresholdsMode,
  type ValueMapping,
  VariableRefresh,
  VariableSort,
} from '@grafana/grafana-foundation-sdk/dashboard';
import { DataqueryBuilder, PromQueryFormat } from '@grafana/grafana-foundation-sdk/prometheus';
import { PanelBuilder as StatBuilder } from '@grafana/grafana-foundation-sdk/stat';
import { PanelBuilder as TableBuilder } from '@grafana/grafana-foundation-sdk/table';
import { PanelBuilder as TimeSeriesBuilder } from '@grafana/grafana-foundation-sdk/timeseries';

// biome-ignore lint/suspicious/noTemplateCurlyInString: Grafana fills it in
const source = { type: 'prometheus', uid: '${datasource}' };

export function dashboard(uid: string, title: string, description: string): DashboardBuilder {
  return new DashboardBuilder(title)
    .uid(uid)
    .description(description)
    .tags(['thaw'])
    .readonly()
    .refresh('10s')
    .time({ from: 'now-1h', to: 'now' })
    .tooltip(DashboardCursorSync.Crosshair)
    .withVariable(
      new DatasourceVariableBuilder('datasource')
        .label('Prometheus')
        .type('prometheus')
        // Without a value, Grafana selects the first data source instead of the default one.
        .current({ text: 'default', value: 'default' }),
    )
    .link(
      new DashboardLinkBuilder('Thaw')
        .type('dashboards' as never)
        .tags(['thaw'])
        .asDropdown(false)
        .includeVars(true)
        .keepTime(true),
    );
}

/**
 * Serializes a dashboard. Adds the panel ids that the builders omit, and removes the interval fields that they add to
 * every variable, which are not in Grafana's schema.
 */
export function dashboardText(board: Dashboard): string {
  const panels = board.panels?.map((panel, i) => ({ ...panel, id: i + 1 }));
  const list = board.templating.list?.map(({ auto, auto_min, auto_count, ...known }) => known);
  return `${JSON.stringify({ ...board, templating: { list }, panels }, null, 2)}\n`;
}

/** A dashboard variable whose options are the values of a label. */
export function labelVariable(name: string, label: string, query: string): QueryVariableBuilder {
  return new QueryVariableBuilder(name)
    .label(label)
    .datasource(source)
    .query(query)
    .refresh(VariableRefresh.OnTimeRangeChanged)
    .sort(VariableSort.AlphabeticalAsc);
}

/** A row heading for the panels that follow. */
export function row(text: string): RowBuilder {
  return new RowBuilder(text);
}

export interface PanelOptions {
  readonly title: string;
  /** The unit as Grafana names it: s, percentunit, bytes, short. */
  readonly unit: string;
  /** Help text for interpreting the panel. */
  readonly description?: string;
  readonly width?: number;
}

/** Color thresholds in ascending order. */
export type Limits = readonly (readonly [from: number | null, colour: 'green' | 'yellow' | 'red' | 'text'])[];

function titled<Panel extends StatBuilder | TableBuilder | TimeSeriesBuilder>(
  panel: Panel,
  { title, unit, description = '', width = 12 }: PanelOptions,
): Panel {
  panel.title(title).description(description).unit(unit).datasource(source).span(width);
  return panel;
}

interface StatOptions {
  readonly limits?: Limits;
  readonly mappings?: ValueMapping[];
  /** Legend format for queries that return several series. */
  readonly legend?: string;
}

/** The query is instant. With a range query, the panel would keep the last value of a series that has ended. */
export function stat(
  panelOptions: PanelOptions,
  query: string,
  { limits = [[null, 'text']], mappings = [], legend = panelOptions.title }: StatOptions = {},
): StatBuilder {
  return titled(new StatBuilder(), { width: 4, ...panelOptions })
    .height(4)
    .noValue('unknown')
    .thresholds(thresholds(limits))
    .mappings(mappings)
    .withTarget(target(query).instant().legendFormat(legend));
}

/** A time series panel. `queries` is keyed by legend. */
export function timeSeries(panelOptions: PanelOptions, queries: Readonly<Record<string, string>>): TimeSeriesBuilder {
  const panel = titled(new TimeSeriesBuilder(), panelOptions)
    .height(8)
    .showPoints(VisibilityMode.Never)
    .legend(
      new VizLegendOptionsBuilder()
        .displayMode(LegendDisplayMode.List)
        .placement(LegendPlacement.Bottom)
        .showLegend(true)
        .calcs([]),
    )
    .tooltip(new VizTooltipOptionsBuilder().mode(TooltipDisplayMode.Multi));
  for (const [i, [legend, query]] of Object.entries(queries).entries()) {
    panel.withTarget(target(aggregateByLegend(legend, query), i).legendFormat(legend));
  }
  return panel;
}

/** Aggregates a query to one series per legend entry, so that a series continues when its pod is replaced. */
function aggregateByLegend(legend: string, query: string): string {
  if (/^(sum|avg|count)\b/.test(query)) return query;
  const labels = [...legend.matchAll(/\{\{(\w+)\}\}/g)].map(([, label]) => label);
  return labels.length > 0 ? `max by (${labels.join(', ')}) (${query})` : `max(${query})`;
}

/** Grafana identifies each query of a panel by a letter. */
export function target(query: string, index = 0): DataqueryBuilder {
  return new DataqueryBuilder().refId(String.fromCharCode('A'.charCodeAt(0) + index)).expr(query);
}

/** A quotient that has a gap, and no NaN, where the divisor is 0. */
export function quotient(dividend: string, divisor: string): string {
  return `${dividend} / (${divisor} > 0)`;
}

/** A stacked time series panel. Without a minimum, Grafana would cut off most of the lowest series. */
export function stackedSeries(
  panelOptions: PanelOptions,
  queries: Readonly<Record<string, string>>,
): TimeSeriesBuilder {
  return timeSeries(panelOptions, queries)
    .min(0)
    .fillOpacity(40)
    .stacking(new StackingConfigBuilder().mode(StackingMode.Normal).group('parts'));
}

/**
 * A table with one row per current series. `columns` maps labels and `Value` to headers. Several queries are joined on
 * their common labels, and their values are named `Value #A`, `Value #B` and so on.
 */
export function table(
  panelOptions: PanelOptions,
  queries: string | readonly string[],
  columns: Readonly<Record<string, string>>,
): TableBuilder {
  const names = Object.keys(columns);
  const targets = [queries].flat().map((query, i) => target(query, i).instant().format(PromQueryFormat.Table));
  const panel = titled(new TableBuilder(), panelOptions).height(8).noValue('none').targets(targets);
  if (targets.length > 1) panel.withTransformation({ id: 'merge', options: {} });
  return panel.withTransformation({ id: 'filterFieldsByName', options: { include: { names } } }).withTransformation({
    id: 'organize',
    options: { indexByName: Object.fromEntries(names.map((name, i) => [name, i])), renameByName: columns },
  });
}

/** Annotates all time series panels wherever the query has a value. `text` can refer to labels as {{name}}. */
export function annotation(name: string, color: string, query: string, text: string): Builder<AnnotationQuery> {
  const known = new AnnotationQueryBuilder().name(name).datasource(source).enable(true).iconColor(color).expr(query);
  // The builder's type has only the fields that are common to all data sources.
  return { build: () => ({ ...known.build(), step: '10s', titleFormat: name, textFormat: text }) };
}

/** Shows a text in place of each of these values. */
export function textMapping(texts: Readonly<Record<string, string>>): ValueMapping {
  const options = Object.entries(texts).map(([value, text], index) => [value, { text, index }]);
  return { type: MappingType.ValueToText, options: Object.fromEntries(options) };
}

/** Maps the values from 0 on to labels and colors. */
export function valueMapping(texts: readonly string[], colors: Readonly<Record<string, string>> = {}): ValueMapping {
  const options = texts.map((text, index) => [index, { text, index, ...(colors[text] && { color: colors[text] }) }]);
  return { type: MappingType.ValueToText, options: Object.fromEntries(options) };
}

function thresholds(limits: Limits): ThresholdsConfigBuilder {
  const steps = limits.map(([value, color]) => ({ value, color }));
  return new ThresholdsConfigBuilder().mode(ThresholdsMode.Absolute).steps(steps);
}
