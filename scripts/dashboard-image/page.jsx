// Runs in the browser, and lays out the panels of `window.dashboard` with the components of @grafana/ui.

import { createRoot } from 'react-dom/client';
import { panelProcessor } from '../../test/grafana/panel-data.mjs';
import '@fontsource/inter/latin-400.css';
import '@fontsource/inter/latin-500.css';
import 'uplot/dist/uPlot.min.css';

// Both must be the CommonJS builds, so that they share one theme context.
const grafana = require('@grafana/data');
const { BigValue, GlobalStyles, PanelChrome, TimeSeries, VizRepeater } = require('@grafana/ui');

const { label, panels, from, to } = window.dashboard;
const theme = grafana.createTheme();
/** The dimensions of Grafana's grid. */
const grid = { columns: 24, rowPixels: 38, gapPixels: 8 };

function Stat({ panel, values, width, height }) {
  const { textMode = 'auto' } = panel.options ?? {};
  const renderValue = ({ value, ...layout }) => (
    <BigValue {...layout} theme={theme} value={value.display} colorMode="value" textMode={textMode} />
  );
  return (
    <VizRepeater
      autoGrid
      orientation="auto"
      width={width}
      height={height}
      source={values}
      getValues={() => values}
      getAlignmentFactors={grafana.getDisplayValueAlignmentFactors}
      renderValue={renderValue}
    />
  );
}

function Chart({ panel, frames, width, height }) {
  const range = { from: grafana.dateTime(from * 1000), to: grafana.dateTime(to * 1000) };
  return (
    <TimeSeries
      width={width}
      height={height}
      frames={frames}
      timeRange={{ ...range, raw: range }}
      timeZone="utc"
      legend={panel.options.legend}
    />
  );
}

function Panel(data) {
  const { type, title, gridPos } = data.panel;
  const columnPixels = (window.innerWidth - grid.gapPixels) / grid.columns;
  const Content = type === 'stat' ? Stat : Chart;
  return (
    <section
      style={{ position: 'absolute', left: grid.gapPixels + gridPos.x * columnPixels, top: gridPos.y * grid.rowPixels }}
    >
      <PanelChrome
        title={title}
        width={gridPos.w * columnPixels - grid.gapPixels}
        height={gridPos.h * grid.rowPixels - grid.gapPixels}
      >
        {(width, height) => <Content {...data} width={width} height={height} />}
      </PanelChrome>
    </section>
  );
}

window.draw = async () => {
  // The components measure their texts, so the font must be there first.
  await Promise.all([400, 500].map((weight) => document.fonts.load(`${weight} 1em Inter`)));
  const processed = await Promise.all(panels.map(panelProcessor(grafana)));
  createRoot(document.querySelector('main')).render(
    <grafana.ThemeContext.Provider value={theme}>
      <GlobalStyles />
      <p style={{ padding: '7px 16px', fontSize: 16 }}>{label}</p>
      {panels.map(({ panel }, i) => (
        <Panel key={panel.id} panel={panel} {...processed[i]} />
      ))}
    </grafana.ThemeContext.Provider>,
  );
  // A chart appears only once its legend has been laid out.
  await new Promise((resolve) => setTimeout(resolve, 3000));
};
