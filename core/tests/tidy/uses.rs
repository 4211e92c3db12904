//! Builds a crate's module dependency graph from its source text, and finds the cycles in it.
//!
//! It relies on our formatting of imports: one module per `use`, without nested braces.

use std::collections::{BTreeMap, BTreeSet};

/// A module's path, such as `["peer", "table"]`. The crate root is empty.
pub(crate) type Module = Vec<String>;

/// The dependencies among the children of one module. The parent has the empty name.
type Uses = BTreeMap<String, BTreeSet<String>>;

/// The text of a module, without comments and tests.
struct Text {
    imports: Vec<Import>,
    /// All other statements.
    rest: String,
}

struct Import {
    path: String,
    /// The name after `as`, or else the item's own.
    alias: String,
    is_reexport: bool,
}

/// The modules of a crate.
#[derive(Default)]
pub(crate) struct Modules(BTreeMap<Module, Text>);

impl Modules {
    pub(crate) fn add(&mut self, module: Module, text: &str) {
        let code = text.split("\nmod tests {").next().unwrap_or_default();
        let lines = code.lines().map(|line| line.split("//").next().unwrap_or_default());
        // A path in a visibility is not a dependency.
        let code = lines.collect::<Vec<_>>().join("\n").replace("(in crate::", "(in ");
        let mut text = Text { imports: Vec::new(), rest: String::new() };
        for statement in code.split_inclusive(';') {
            match import(statement) {
                Some(imports) => text.imports.extend(imports),
                None => text.rest += statement,
            }
        }
        self.0.insert(module, text);
    }

    /// For each parent module, the children that are in a cycle or depend on one: those that a
    /// topological sort leaves over.
    pub(crate) fn cycles(&self) -> BTreeMap<String, Uses> {
        let mut folders: BTreeMap<String, Uses> = BTreeMap::new();
        for (user, used) in self.0.keys().flat_map(|user| self.used(user).map(move |it| (user, it)))
        {
            let shared = user.iter().zip(&used).take_while(|(a, b)| a == b).count();
            let name = |module: &Module| module.get(shared).cloned().unwrap_or_default();
            let folder = folders.entry(user[..shared].join("::")).or_default();
            folder.entry(name(&used)).or_default();
            folder.entry(name(user)).or_default().insert(name(&used));
        }
        for uses in folders.values_mut() {
            while let Some((leaf, _)) = uses.iter().find(|(_, used)| used.is_empty()) {
                let leaf = leaf.clone();
                uses.remove(&leaf);
                uses.values_mut().for_each(|used| _ = used.remove(&leaf));
            }
        }
        folders.retain(|_, uses| !uses.is_empty());
        folders
    }

    /// The modules whose items or methods `module` uses.
    fn used(&self, module: &Module) -> impl Iterator<Item = Module> {
        let text = &self.0[module];
        let is_used = |import: &&Import| !import.is_reexport || text.mentions(&import.alias);
        let imported = text.imports.iter().filter(is_used).map(|import| import.path.as_str());
        let named =
            text.rest.split(|c: char| !is_word_char(c) && c != ':').filter(|it| it.contains("::"));
        let found = imported.chain(named).filter_map(|path| self.resolve(module, path));
        let used: BTreeSet<Module> = found.chain(self.method_providers(module)).collect();
        used.into_iter().filter(move |used| used != module)
    }

    /// The module that defines `path` as written in `module`, if it is in this crate.
    fn resolve(&self, module: &Module, path: &str) -> Option<Module> {
        let mut names = path.split("::").peekable();
        let mut target = match *names.peek()? {
            "crate" => Module::new(),
            "self" | "super" => module.clone(),
            child if self.0.contains_key(&child_of(module, child)) => module.clone(),
            _ => return None,
        };
        for name in names {
            match name {
                "crate" | "self" => {}
                "super" => drop(target.pop()),
                name if self.0.contains_key(&child_of(&target, name)) => {
                    target.push(name.to_owned())
                }
                name => {
                    let mut imports = self.0.get(&target)?.imports.iter();
                    let reexport = imports.find(|it| it.is_reexport && it.alias == name);
                    return match reexport {
                        Some(it) => self.resolve(&target, &it.path),
                        None => Some(target),
                    };
                }
            }
        }
        Some(target)
    }

    /// The parent, siblings and children that define methods which `module` calls on `self`.
    fn method_providers(&self, module: &Module) -> impl Iterator<Item = Module> {
        let text = &self.0[module];
        let calls =
            ["self.", "Self::"].into_iter().flat_map(|prefix| text.rest.split(prefix).skip(1));
        let names = calls.filter_map(|call| call.split_once('(')).map(|(name, _)| name);
        let called: Vec<&str> = names.filter(|name| name.chars().all(is_word_char)).collect();
        let foreign: Vec<&str> = called.into_iter().filter(|name| !text.defines(name)).collect();
        let folder = parent(module);
        let is_near = move |other: &Module| {
            other.first() == module.first()
                && (other == folder || parent(other) == folder || parent(other) == module)
        };
        let others = self.0.iter().filter(move |(other, _)| is_near(other));
        let defining =
            others.filter(move |(_, text)| foreign.iter().any(|name| text.defines(name)));
        defining.map(|(other, _)| other.clone())
    }
}

impl Text {
    fn mentions(&self, name: &str) -> bool {
        self.rest.split(|c| !is_word_char(c)).any(|word| word == name)
    }

    fn defines(&self, method: &str) -> bool {
        let mut functions = self.rest.split(" fn ").skip(1);
        functions.any(|it| it.strip_prefix(method).is_some_and(|it| it.starts_with(['(', '<'])))
    }
}

/// Parses a `use` statement; `None` for any other.
fn import(statement: &str) -> Option<Vec<Import>> {
    let (before, tree) = statement.split_once("use ")?;
    let visibility = before.rsplit('\n').next()?;
    if !visibility.is_empty() && !visibility.starts_with("pub") {
        return None;
    }
    let tree = tree.trim_end_matches(';');
    let (folder, names) = tree.split_once('{').unwrap_or(("", tree));
    let names = names.trim_end_matches('}').split(',').map(str::trim);
    let names = names.filter(|name| !name.is_empty());
    let import = |name: &str| Import {
        path: format!("{folder}{}", name.split(' ').next().unwrap_or_default()),
        alias: name.rsplit([' ', ':']).next().unwrap_or_default().to_owned(),
        is_reexport: !visibility.is_empty(),
    };
    Some(names.map(import).collect())
}

fn parent(module: &Module) -> &[String] {
    module.split_last().map_or(&[], |(_, folder)| folder)
}

fn child_of(module: &Module, child: &str) -> Module {
    module.iter().cloned().chain([child.to_owned()]).collect()
}

fn is_word_char(c: char) -> bool {
    c.is_alphanumeric() || c == '_'
}
