"""Finds the names that a C++ source keeps to itself, and the names that it uses.

This is a scanner for formatted code, not a parser. It errs on the side of reporting a name, which only costs a smaller batch.
"""

import dataclasses
import re

_SKIPPED = re.compile(
    r"""//[^\n]*|/\*.*?\*/|R"(\w*)\(.*?\)\1"|"(?:\\.|[^"\\\n])*"|\b\d[\w'.]*|'(?:\\.|[^'\\\n])+'|\[\[.*?\]\]""",
    re.DOTALL,
)
_DIRECTIVE = re.compile(r'^[ \t]*#(?:\\\n|[^\n])*', re.MULTILINE)
_TOKEN = re.compile(r'[A-Za-z_]\w*|::|->|\S')
_NAME = re.compile(r'[A-Za-z_]\w*')
_TYPE_KEYWORDS = {'struct', 'class', 'enum', 'union'}
# At namespace scope these begin a declaration that no header repeats, also outside an unnamed namespace.
_PRIVATE_KEYWORDS = _TYPE_KEYWORDS | {'static', 'constexpr', 'const', 'inline', 'using', 'typedef', 'namespace'}


@dataclasses.dataclass
class Names:
    functions: set[str] = dataclasses.field(default_factory=set)
    # Types, constants and variables.
    others: set[str] = dataclasses.field(default_factory=set)
    # The using-declarations, from the name to what it stands for.
    imported: dict[str, str] = dataclasses.field(default_factory=dict)
    # Names that occur without a qualifier or an object; `called` are those before a parenthesis.
    used: set[str] = dataclasses.field(default_factory=set)
    called: set[str] = dataclasses.field(default_factory=set)
    # Names that occur after a qualifier or an object.
    qualified: set[str] = dataclasses.field(default_factory=set)
    # A macro or a using-directive stays in effect for whatever follows the file.
    leaks: bool = False

    @property
    def declared(self) -> set[str]:
        return self.functions | self.others

    def disturbs(self, later: Names) -> bool:
        """Whether a source with these names could change the meaning of one that follows it in a translation unit."""
        return bool(
            self.leaks
            or self.functions & (later.called | later.others | later.imported.keys())
            or self.others & (later.used | later.imported.keys())
            or self.imported.keys() & (later.functions | later.others)
            or any(later.imported.get(name, target) != target for name, target in self.imported.items())
        )


def _without_angle_brackets(tokens: list[str]) -> list[str]:
    kept, depth = [], 0
    for token in tokens:
        if token == 'operator':
            return []
        depth += token == '<'
        if depth == 0:
            kept.append(token)
            if token in ('(', '='):
                break
        depth -= token == '>' and depth > 0
    return kept


def _is_standard_literals(statement: list[str]) -> bool:
    """Importing such suffixes cannot change the meaning of code that compiles without them."""
    return re.match(r'using (namespace )?std :: \w*literals\b', ' '.join(statement)) is not None


def _declare(names: Names, statement: list[str], always: bool) -> None:
    """Records the name that the beginning of a statement at namespace scope declares."""
    if _is_standard_literals(statement):
        return
    head = [token for token in _without_angle_brackets(statement) if token not in ('template', 'final')]
    # An operator on types that are not private could be chosen for the same expression in a later file.
    if 'operator' in statement and (always or 'static' in statement) and not names.others.intersection(statement):
        names.leaks = True
    if not head or not (always or head[0] in _PRIVATE_KEYWORDS):
        return
    if head[:2] == ['using', 'namespace']:
        names.leaks = True
        return
    if head[0] == 'using' and '=' not in head:
        names.imported[head[-1]] = ''.join(head[1:])
        return
    if head[0] == 'namespace':  # an alias, which may be repeated with the same target
        names.imported[head[1]] = ''.join(statement[3:])
        return
    if head[:2] == ['requires', 'requires']:  # the declaration continues after the braces of this expression
        return
    end = next((at for at, token in enumerate(head) if token in ('(', '=', ':', '[')), len(head))
    name = head[end - 1]
    if name == 'requires':  # the declared name follows a constraint that is not parsed
        names.leaks = True
        return
    is_call = head[end : end + 1] == ['(']
    is_macro = is_call and end == 1
    if _NAME.fullmatch(name) and name not in _TYPE_KEYWORDS and not is_macro and head[max(end - 2, 0)] != '::':
        (names.functions if is_call else names.others).add(name)


def _scan_declarations(names: Names, tokens: list[str], is_header: bool) -> None:
    namespaces: list[bool] = []  # for each open namespace, whether it is unnamed
    statement: list[str] = []
    depth = 0  # of braces that are not namespaces
    in_plain_enum = False
    for token in tokens:
        if depth > 0:
            depth += (token == '{') - (token == '}')
            if in_plain_enum and _NAME.fullmatch(token):
                names.others.add(token)
        elif token == '{' and statement[:1] == ['namespace']:
            namespaces.append(len(statement) == 1)
            statement = []
        elif token in ('{', ';'):
            _declare(names, statement, is_header or any(namespaces))
            in_plain_enum = statement[:1] == ['enum'] and 'class' not in statement
            depth, statement = int(token == '{'), []
        elif token == '}':
            del namespaces[-1:]
        else:
            statement.append(token)


def scan(source: str, is_header: bool = False) -> Names:
    """Of a header, all names at namespace scope count as declared; of a source, the private ones."""
    code = _SKIPPED.sub(' ', source)
    names = Names()
    defined = set(re.findall(r'^[ \t]*#[ \t]*define[ \t]+(\w+)', code, re.MULTILINE))
    names.leaks = bool(defined - set(re.findall(r'^[ \t]*#[ \t]*undef[ \t]+(\w+)', code, re.MULTILINE)))
    tokens = _TOKEN.findall(_DIRECTIVE.sub('', code))
    _scan_declarations(names, tokens, is_header)
    if is_header:
        names.others.update(re.findall(r'\bfriend (?:class|struct) (\w+);', code))
    for before, token, after in zip(['', *tokens], tokens, [*tokens[1:], '']):
        if before in ('.', '->', '::'):
            names.qualified.add(token)
        else:
            names.used.add(token)
            if after in ('(', '<'):
                names.called.add(token)
    # The enumerators of a `using enum` are declared elsewhere, so every constant that the source uses counts as one.
    for enum in re.findall(r'^using enum ([\w:]+);', code, re.MULTILINE):
        names.imported |= {name: enum for name in names.used - names.declared if re.match('k[A-Z]', name)}
    return names
