"""Converts the pages that `fairlead manual` prints to HTML. It knows only the macros of src/cli/help/manual.c."""
import html
import re

MACROS = {"PP": "<p>", "TP": "<dl><dt>", "br": "<br>", "nf": "<pre><code>", "fi": "</code></pre>", "RS": "", "RE": ""}


def words(roff: str) -> str:
    text = html.escape(roff, quote=False).replace("\\fI\\fR", "")
    text = re.sub(r"\\fB(.*?)\\fR", r"<code>\1</code>", text, flags=re.S)
    text = re.sub(r"\\fI(.*?)\\fR", r"<em>\1</em>", text, flags=re.S)
    return re.sub(r"\\([-e%&])", lambda escape: {"-": "-", "e": "\\"}.get(escape[1], ""), text)


def subsection(title: str) -> str:
    """The anchor of a code or a subcommand is its name alone: #fl4060, #backup-restore."""
    if verb := re.match(r"fairlead((?: [a-z-]+(?= |$))+)", title):
        return f"<h3>{verb[1].strip()}</h3><pre><code>{title}</code></pre><p>"
    return f'<h3 id="{title.split(":")[0].lower()}">{title}</h3><p>'


def to_html(roff: str) -> str:
    """The page from DESCRIPTION to before SEE ALSO."""
    body = roff.split(".SH DESCRIPTION\n")[1].split(".SH SEE ALSO\n")[0]
    page = ""
    for macro, rest, below in re.findall(r"^\.(\w+) ?(.*)\n((?:[^.\n].*\n)*)", ".PP\n" + words(body), re.M):
        if macro in ("SH", "SS", "TP", "PP") and page.rfind("<dl>") > page.rfind("</dl>"):
            page += "</dd></dl>"
        if macro == "SH":
            page += f"<h2>{rest.capitalize()}</h2><p>"
        elif macro == "SS":
            page += subsection(rest.strip('"'))
        elif macro == "I":
            page += f"<strong>{rest}</strong> "
        else:
            page += MACROS[macro]
        page += below.replace("\n", "</dt><dd>", 1) if macro == "TP" else below
    return re.sub(r"<p>(?=<h|<dl|<pre)", "", page + "</dd></dl>" * (page.rfind("<dl>") > page.rfind("</dl>")))
