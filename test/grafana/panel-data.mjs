// Turns query results into the data that a panel displays, in Node.js and in a browser. The transformations, overrides,
// units and mappings are those of @grafana/data, which the caller passes as `grafana`. Only the conversion to data frames
// and the list of field options imitate the Grafana server.

/** The packages that this needs, in the version of the dashboards' schema. */
export const grafanaDataPackages = ['@grafana/data@11.6.0', 'react@18.3.1', 'react-dom@18.3.1'];

/** Returns a function from a panel and its query results to its data frames and, for a stat panel, its values. */
export function panelProcessor(grafana) {
  const theme = grafana.createTheme();
  const fieldConfigRegistry = new grafana.FieldConfigOptionsRegistry(fieldOptions);
  for (const transformation of new Set(Object.values(grafana.standardTransformers))) {
    grafana.standardTransformersRegistry.register({ id: transformation.id, transformation });
  }

  const replaceVariables = (text, variables) =>
    text.replace(/\$\{__data\.fields\.(\w+)\}/g, (_, column) => {
      return grafana.getFieldDisplayValuesProxy(variables.__dataContext.value)[column].text;
    });

  return async ({ panel, results }) => {
    const queried = panel.targets.flatMap((target, i) =>
      target.format === 'table' ? tableFrame(panel, target, results[i]) : results[i].map(seriesFrame),
    );
    const data = await grafana
      .transformDataFrame(panel.transformations ?? [], queried.map(grafana.createDataFrame))
      .toPromise();
    const { defaults, overrides } = panel.fieldConfig;
    const mode = panel.type === 'timeseries' ? 'palette-classic' : 'thresholds';
    const shared = { fieldConfig: { defaults: { color: { mode }, ...defaults }, overrides }, replaceVariables, theme };
    const frames = grafana.applyFieldOverrides({ ...shared, data, fieldConfigRegistry });
    if (panel.type !== 'stat') return { frames, values: [] };
    const reduceOptions = panel.options?.reduceOptions ?? { calcs: ['lastNotNull'] };
    return { frames, values: grafana.getFieldDisplayValues({ ...shared, data: frames, reduceOptions }) };
  };
}

function fieldOptions() {
  const standard = ['color', 'decimals', 'links', 'mappings', 'max', 'min', 'noValue', 'thresholds', 'unit'];
  const custom = ['fillOpacity', 'hideFrom', 'minWidth', 'scaleDistribution', 'showPoints', 'stacking'];
  const behavior = { process: (value) => value, shouldApply: ({ type }) => type !== 'time' };
  return [
    ...standard.map((path) => ({ ...behavior, id: path, path })),
    ...custom.map((path) => ({ ...behavior, id: `custom.${path}`, path, isCustom: true })),
  ];
}

const timeField = (points) => ({ name: 'Time', type: 'time', values: points.map(([seconds]) => seconds * 1000) });
const valueField = (name, points) => ({ name, type: 'number', values: points.map(([, value]) => value) });

function seriesFrame({ name, labels, points }) {
  return {
    fields: [timeField(points), { ...valueField('Value', points), labels, config: { displayNameFromDS: name } }],
  };
}

/** One row per series, and one column per label. */
function tableFrame(panel, { refId }, series) {
  const points = series.map((one) => one.points[0]);
  const names = new Set(series.flatMap(({ labels }) => Object.keys(labels)));
  const columns = [...names].map((name) => ({
    name,
    type: 'string',
    values: series.map(({ labels }) => labels[name] ?? ''),
  }));
  const valueName = panel.targets.length === 1 ? 'Value' : `Value #${refId}`;
  return { refId, fields: [timeField(points), ...columns, valueField(valueName, points)] };
}
