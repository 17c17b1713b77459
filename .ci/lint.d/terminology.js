// Prints the terms of terminology.txt that the repository uses, with their standard replacements. This is advice, so
// the exit code is always 0.
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';

const ALLOW = 'allow ';
const FILES = /(\.(md|cs|js|proto|yaml|tpl)|NOTES\.txt)$/;
const EXEMPT = /^\.ci\/lint\.d\/|\/libraries\.js$/;
/** Comments, strings and test names. */
const PROSE_IN_CODE = /\/\/.*|\/\*[^]*?\*\/|"""[^]*?"""|"(?:\\.|[^"\\\n])*"|\b[A-Z]\w*_\w+/g;
/** Interpolations and documentation tags, which are code inside prose. */
const CODE_IN_PROSE = /\{[^{}\n]*\}|<[^<>\n]*>/g;

/**
 * A space in a pattern also matches a line break, a comment marker, and the underscores in a test name.
 * @param {string[]} patterns
 * @param {string} flags
 * @returns {RegExp}
 */
const compile = (patterns, flags) =>
  new RegExp(`(?<![a-z0-9])(?:${patterns.join('|').replaceAll(' ', String.raw`[\s/#_]+`)})(?![a-z0-9])`, flags);

/**
 * Hides text, and keeps its length and line breaks.
 * @param {string} text
 * @returns {string}
 */
const hide = text => text.replace(/\S/g, '|');

const lines = readFileSync(new URL('terminology.txt', import.meta.url), 'utf8').match(/^[^#\n].*/gm) ?? [];
const rules = lines.filter(line => !line.startsWith(ALLOW)).map(line => line.split(' => '));
const anyRule = compile(rules.map(([pattern]) => pattern), 'gi');
const allowed = compile(lines.filter(line => line.startsWith(ALLOW)).map(line => line.slice(ALLOW.length)), 'gi');

const files = execFileSync('git', ['ls-files', '-z'], { encoding: 'utf8' }).split('\0');
for (const file of files.filter(name => FILES.test(name) && !EXEMPT.test(name))) {
  const text = readFileSync(file, 'utf8').replace(allowed, hide);
  for (const part of text.matchAll(/\.(cs|js)$/.test(file) ? PROSE_IN_CODE : /[^]+/g)) {
    for (const term of part[0].replace(CODE_IN_PROSE, hide).matchAll(anyRule)) {
      const line = text.slice(0, part.index + term.index).split('\n').length;
      const advice = rules.find(([pattern]) => compile([pattern], 'i').test(term[0]))?.[1];
      console.log(`${file}:${line}: advice: instead of "${term[0]}", write: ${advice}`);
    }
  }
}
