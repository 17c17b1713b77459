// Everything that the pages import from npm packages. `make console-libraries` bundles it into Pages/libraries.js.
import 'uplot/dist/uPlot.min.css';

export { html, render } from 'htm/preact';
export { useEffect, useMemo, useRef, useState } from 'preact/hooks';
export { structuredPatch } from 'diff';
export { default as uPlot } from 'uplot';
