"""Builds the site from pages that are written for a Git browser.

A link to a source file, such as an example manifest, leads to a generated page that shows the file. A link to a
contributor's page or to a directory becomes its path in the repository. MkDocs reports any link that remains broken.
"""

import json
import logging
import posixpath
import re
from importlib import metadata
from pathlib import Path

from mkdocs.structure.files import File, InclusionLevel

ROOT = Path(__file__).resolve().parents[2]
SHIM = ROOT / "out/site-packages/node_modules/iframe-worker"
LINK = re.compile(r"(?P<image>!?)\[(?P<text>[^\]]+)\]\((?P<path>[^)#:\s]+)(?:#[^)]*)?\)")
COMMENT = re.compile(r"^<!--.*?-->\n", re.MULTILINE | re.DOTALL)
HEADING = re.compile(r"^# (.+)", re.MULTILINE)
LIST_ITEM = re.compile(r"(- |\d+\. )")
LANGUAGES = {".cs": "csharp", ".json": "json", ".lua": "lua", ".proto": "protobuf", ".yaml": "yaml"}

log = logging.getLogger("mkdocs.hooks")


def on_files(files, config):
    pages = list(pages_in(config.nav))
    for path in sorted([*ROOT.glob("store/docs/*.md"), *ROOT.glob("operator/docs/*.md")]):
        if path.relative_to(ROOT).as_posix() not in pages:
            log.warning("%s is missing from the navigation in mkdocs.yml", path)

    def add(path, content):
        if files.get_file_from_path(path) is None:
            inclusion = InclusionLevel.INCLUDED if path in pages else InclusionLevel.NOT_IN_NAV
            files.append(File.generated(config, path, content=content, inclusion=inclusion))

    def resolve(page, link):
        target = posixpath.normpath(posixpath.join(posixpath.dirname(page), link["path"]))
        source = ROOT / target
        if target in pages or not source.exists():
            return link[0]
        if source.is_dir() or source.suffix == ".md":
            return f"{link['text']} (`{target}` in the repository)"
        add(target, source.read_bytes())
        if link["image"]:
            return link[0]
        add(f"{target}.md", listing(target))
        return f"[{link['text']}]({link['path']}.md)"

    for page in pages:
        text = indent_lists(COMMENT.sub("", (ROOT / page).read_text("utf-8")))
        # The browser's title is the page's heading, because the navigation's labels need their context.
        title = json.dumps(HEADING.search(text)[1])
        add(page, f"---\ntitle: {title}\n---\n" + LINK.sub(lambda link: resolve(page, link), text))
    add("assets/LICENSE", metadata.distribution("mkdocs-material").read_text("licenses/LICENSE"))
    add("iframe-worker/shim.js", (SHIM / "shim/index.js").read_bytes())
    add("iframe-worker/LICENSE", (SHIM / "LICENSE").read_bytes())
    return files


def pages_in(navigation):
    for entry in navigation:
        for value in entry.values():
            yield from [value] if isinstance(value, str) else pages_in(value)


def listing(path):
    """Returns a page that shows a source file."""
    source = ROOT / path
    return (
        "---\nsearch: { exclude: true }\nhide: [navigation, toc]\n---\n"
        f"# {source.name}\n\n"
        f'This is `{path}` in the repository. <a href="{source.name}" download>Download it</a>.\n\n'
        f"````{LANGUAGES.get(source.suffix, 'text')}\n{source.read_text('utf-8')}````\n"
    )


def indent_lists(text):
    """Indents the content of list items by four spaces. Python-Markdown requires that, and CommonMark does not."""
    lines = []
    width = 0
    fenced = False
    has_paragraphs = False
    for line in text.split("\n"):
        if width and line.startswith(" " * width):
            line = " " * 4 + line[width:]
        elif line and not fenced:
            item = LIST_ITEM.match(line)
            # After a second paragraph in an item, the next item must follow a blank line.
            if item and width and has_paragraphs:
                lines.append("")
            width = item.end() if item else 0
            has_paragraphs = False
        elif not line:
            has_paragraphs = True
        if line.lstrip().startswith("```"):
            fenced = not fenced
        lines.append(line)
    return "\n".join(lines)
