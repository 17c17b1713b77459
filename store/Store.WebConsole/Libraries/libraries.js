// Everything that the pages import from npm packages. `make console-libraries` bundles it into Pages/libraries.js.
import 'uplot/dist/uPlot.min.css';
import { history, historyKeymap, insertNewline, standardKeymap } from '@codemirror/commands';
import { search, searchKeymap } from '@codemirror/search';
import { EditorState } from '@codemirror/state';
import { EditorView, highlightSpecialChars, keymap, lineNumbers } from '@codemirror/view';
import { html as htm } from 'htm/preact';

export { render } from 'htm/preact';
export { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
export { structuredPatch } from 'diff';
export { default as uPlot } from 'uplot';

// htm reads its values from `arguments`, from which the type check infers that it accepts none.
export const html = (strings, ...values) => htm(strings, ...values);

export const CodeMirror = {
  EditorState,
  EditorView,
  highlightSpecialChars,
  insertNewline,
  keymap,
  keys: [...standardKeymap, ...historyKeymap, ...searchKeymap],
  lineNumbers,
  search,
  undoHistory: history,
};
