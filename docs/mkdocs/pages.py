"""MkDocs hook that lets the same Markdown work on GitHub and on the site.

It uses GitHub's heading anchors, and publishes the files and directories of the repository that
pages link to under source/.
"""

import pathlib
import posixpath
import re
import tempfile

from mkdocs.structure.files import File, Files

ROOT = pathlib.Path(__file__).resolve().parents[2]
DOCS = ROOT / "docs"
RELATIVE_LINK = re.compile(r"(?<=\]\()(?![a-z]+:)[^)#\s]+")

listings = tempfile.TemporaryDirectory()
uris = {}  # path in the repository -> its source URI in MkDocs
origins = {}  # source URI of a page -> the directory that its links are relative to


def slugify(heading, separator):
    return re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", separator)


def on_config(config):
    config["mdx_configs"]["toc"]["slugify"] = slugify


def resolve_link(link, page_uri):
    path = (origins[page_uri] / link).resolve()
    return path / "README.md" if (path / "README.md").is_file() else path


def publish(path, config):
    """Returns a page for Markdown or a directory, and a plain-text copy of any other file."""
    name = path.relative_to(ROOT).as_posix()
    suffix = "/files.md" if path.is_dir() else "" if path.suffix == ".md" else ".txt"
    uri = f"source/{name}{suffix}".replace("/.", "/_")  # Web hosts hide dot files.
    file = File(uri, ROOT, config["site_dir"], config["use_directory_urls"])
    if path.is_dir():
        entries = [f"- [`{entry.name}`]({entry.name})\n" for entry in sorted(path.glob("[!._]*"))]
        path = pathlib.Path(listings.name, f"{len(uris)}.md")
        path.write_text(f"# {name}/\n\n" + "".join(entries), encoding="utf-8")
    file.abs_src_path = str(path)
    return file


def on_files(files, config):
    files = Files([file for file in files if not re.match(r"mkdocs/.*\.pyc?$", file.src_uri)])
    uris.clear()
    uris.update({pathlib.Path(file.abs_src_path).resolve(): file.src_uri for file in files})
    pending = [(DOCS / page.src_uri, page) for page in files.documentation_pages()]
    while pending:
        path, page = pending.pop()
        origins[page.src_uri] = path if path.is_dir() else path.parent
        for link in RELATIVE_LINK.findall(pathlib.Path(page.abs_src_path).read_text("utf-8")):
            target = resolve_link(link, page.src_uri)
            # MkDocs reports the links that are left unresolved here.
            if target in uris or not target.exists() or ROOT not in target.parents:
                continue
            file = publish(target, config)
            files.append(file)
            uris[target] = file.src_uri
            if file.is_documentation_page():
                pending.append((target, file))
    return files


def on_page_markdown(markdown, page, **_):
    def rewrite(link):
        uri = uris.get(resolve_link(link[0], page.file.src_uri))
        return posixpath.relpath(uri, posixpath.dirname(page.file.src_uri)) if uri else link[0]

    page.title = page.title.replace("`", "")
    markdown = markdown.replace("<details>", '<details markdown="1">')
    return RELATIVE_LINK.sub(rewrite, markdown)
