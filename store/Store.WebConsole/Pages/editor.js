// The text editor, which is CodeMirror. It renders only the visible lines, so the size of a value does not matter.
import { CodeMirror, html, useEffect, useRef } from './libraries.js';
import { INVISIBLE, nameOfCharacter } from './invisible.js';

/** @type {any} */
const { EditorState, EditorView, highlightSpecialChars, insertNewline, keymap, keys, lineNumbers, search, undoHistory }
  = CodeMirror;

const CONTROL = { background: 'var(--paper)', color: 'inherit', border: '1px solid var(--edge)', borderRadius: '4px' };

const theme = EditorView.theme({
  '&': { maxHeight: '60vh', border: '1px solid var(--edge)', borderRadius: '6px', overflow: 'hidden' },
  '&.cm-focused': { outline: '2px solid var(--main)', outlineOffset: '1px' },
  '.cm-scroller': { overflow: 'auto', font: '.8rem/1.55 var(--mono)' },
  '.cm-content': { minHeight: '12rem', caretColor: 'var(--ink)' },
  '.cm-gutters, .cm-panels': { background: 'var(--sheet)', color: 'var(--faint)', borderColor: 'var(--line)' },
  '.cm-button, .cm-button:active, .cm-textfield': { ...CONTROL, fontSize: '.8rem' },
  '.cm-panel.cm-search [name=close]': { color: 'inherit' },
  '.cm-searchMatch': { background: 'var(--caution-paper)', outline: '1px solid var(--caution)' },
  '.invisible': { padding: '0 .2em', borderRadius: '3px', background: 'var(--line)', fontSize: '.65rem' },
});

const markInvisible = highlightSpecialChars({
  specialChars: INVISIBLE,
  /** @param {number} code */
  render: code =>
    Object.assign(document.createElement('span'), { className: 'invisible', textContent: nameOfCharacter(code) }),
});

/**
 * Creates the state of an editor, whose `sliceDoc()` returns the text. Only one kind of line ending separates lines:
 * CRLF if the text uses no other, and otherwise LF. Any other CR is an ordinary character, so the editor keeps it.
 * @type {(text: string, options?: { isReadOnly?: boolean }) => any}
 */
export function editorStateOf(text, { isReadOnly = false } = {}) {
  const isMixed = text.includes('\r') && /\r(?!\n)|(?<!\r)\n/.test(text);
  const separator = text.includes('\r') && !isMixed ? '\r\n' : '\n';
  /**
   * The clipboard has the line endings of the operating system.
   * @param {string} pasted
   */
  const withOwnEndings = pasted => (isMixed ? pasted : pasted.replace(/\r?\n/g, separator));
  return EditorState.create({
    doc: text,
    extensions: [
      EditorState.lineSeparator.of(separator),
      EditorState.readOnly.of(isReadOnly),
      EditorView.clipboardInputFilter.of(withOwnEndings),
      EditorView.contentAttributes.of({ 'aria-label': 'Value', tabindex: '0' }),
      EditorView.lineWrapping,
      // The default for Enter also removes and adds spaces.
      keymap.of([...(isReadOnly ? [] : [{ key: 'Enter', run: insertNewline, shift: insertNewline }]), ...keys]),
      lineNumbers(),
      markInvisible,
      search(),
      theme,
      undoHistory(),
    ],
  });
}

/**
 * Shows an editor that starts from `initial`. With `onChange`, it takes the focus. It is in a shadow root, because only
 * there does CodeMirror add its styles without a style element, which the Content Security Policy forbids.
 * @param {{ initial: any, onChange?: (state: any) => void }} properties
 */
export function Editor({ initial, onChange }) {
  const host = useRef(null);
  const listener = useRef(null);
  listener.current = onChange;
  useEffect(() => {
    const root = host.current.shadowRoot ?? host.current.attachShadow({ mode: 'open' });
    const view = new EditorView({
      state: initial,
      parent: root,
      root,
      /** @param {{ docChanged: boolean }[]} transactions */
      dispatchTransactions(transactions) {
        view.update(transactions);
        if (transactions.some(one => one.docChanged)) listener.current?.(view.state);
      },
    });
    if (onChange) view.focus();
    return () => view.destroy();
  }, [initial]);
  return html`<div class="editor" ref=${host} />`;
}
