//! Tests with incomplete, changed and random input: the macros never panic, always end, and give
//! the same output for the same input.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::str::FromStr;
use std::time::{Duration, Instant};

use proc_macro2::{Delimiter, Group, Ident, Literal, Punct, Spacing, Span, TokenStream, TokenTree};
use quote::ToTokens;

use crate::editor::rust_analyzer::tests::in_an_editor;
use crate::pipeline;
use crate::syntax::{Impl, Member, outline};

/// A macro as a function.
type Macro = fn(TokenStream, TokenStream) -> TokenStream;

const MACROS: [(&str, Macro); 3] = [
    ("actor", pipeline::actor),
    ("supervisor", pipeline::supervisor),
    ("handlers", pipeline::handlers),
];

/// Valid inputs that use all syntax which the macros read. The number is the index of the macro.
const VALID: &[(usize, &str, &str)] = &[
    (
        0,
        r#"mailbox = lock_free(1024), overflow = wait, timeout = "5s", thread = dedicated,
           handle = H, trait = T, crate = a::b, double = Fake"#,
        r#"
        /// [`Self::Add`]
        #[derive(Debug)]
        pub(crate) enum Counter<K: Ord + Clone, V = u8, const N: usize = 2> where V: Copy {
            /// Adds.
            #[limit(100, per = "1s", burst = limits::MOST, overflow = wait)]
            Add { by: i64, #[cfg(unix)] key: K },
            #[reply(Result<Vec<u8>, (A, B)>, error = Oops<V>, deferred)]
            #[timeout("1m 30s")]
            #[breaker(calls = 20, minimum = 10, rate = 50, slow = "2s", slow_rate = 80, recovery = "30s", successes = 3, trials = 1, ignore = a::harmless)]
            Get(u8, #[cfg(unix)] [K; N]),
            #[batch(max = 100, within = "10ms")]
            Many(K, V),
            #[latest(by = at)]
            #[method(r#move)]
            Place { at: u8, r#in: Self },
            #[every("1s")]
            #[internal]
            Tick,
            #[priority(high)]
            Now,
            #[idempotent]
            #[reply(())]
            Again(fn(&u8) -> &u8),
        }"#,
    ),
    (
        1,
        r#"strategy = rest_for_one, max_restarts = LIMITS::MOST, within = "60s",
           auto_shutdown = any_significant, backoff(min = "200ms", max = "10s"), mailbox = 64"#,
        r#"
        pub enum Shop<T: Clone> {
            #[child(restart = transient, shutdown = "5s", significant)]
            Stock(Stock<T>),
            #[child(count = 4, shutdown = brutal)]
            #[method(hands)]
            Packer(Packer),
            #[cfg(unix)]
            #[child(dynamic)]
            Visit(Visit, T, [u8; 4]),
            #[reply(u8)]
            Audit { of: Self },
        }"#,
    ),
    (
        2,
        "Counter<u8>, crate = a::b",
        r#"
        #[cfg(unix)]
        impl<'a, K: Ord> CounterActor<K> for Tally<K> where K: Clone {
            const X: u8 = 1;
            type Y = u8;
            /// Adds.
            fn add(&mut self, by: i64, #[cfg(unix)] key: K) { self.total += by.x; }
            async fn get(&self, (a, b): (u8, u8), ctx: &mut Context<Counter<u8>>) -> Result<u8, Oops> { Ok(self.0) }
            fn place<'b>(&'b mut self, mut at: u8, _: &'static str) -> u8 where K: Copy { at }
            fn ready(&self, next: CounterKind) -> bool { true }
            async fn on_start(&mut self, ctx: &mut Context<Counter<u8>>) -> Result<(), Failure> { Ok(()) }
            hooks!();
        }"#,
    ),
];

fn tokens(text: &str) -> TokenStream {
    TokenStream::from_str(text).unwrap_or_default()
}

/// Returns true if the impl can be read, except for missing commas and colons, which the parser inserts.
fn is_whole_but_for_marks(item: &TokenStream) -> bool {
    let Ok((syn::Item::Impl(head), body)) = outline(item.clone()) else {
        return false;
    };
    let Ok(Impl { mut head, members }) = Impl::read(head, body) else {
        return false;
    };
    for member in members {
        head.items.push(match member {
            Member::Function(function) => syn::ImplItem::Verbatim(function.to_token_stream()),
            Member::Other(item) => *item,
            Member::Unread(..) => return false,
        });
    }
    let rest = |tokens: &TokenStream| tokens.to_string().replace([',', ':', ' '], "");
    rest(&head.to_token_stream()) == rest(item)
}

/// Runs one of the macros twice, and once more as rust-analyzer does.
fn run(number: usize, arguments: &TokenStream, item: &TokenStream) {
    let Some((name, run)) = MACROS.get(number) else {
        return;
    };
    let input = || format!("#[{name}({arguments})] {item}");
    let begun = Instant::now();
    let once = catch_unwind(AssertUnwindSafe(|| {
        let run = || run(arguments.clone(), item.clone());
        [run(), run(), in_an_editor(run)]
    }));
    // The panic's own message is printed above.
    assert!(once.is_ok(), "a panic: {}", input());
    let Ok([once, again, edited]) = once else {
        return;
    };
    assert!(
        begun.elapsed() < Duration::from_secs(20),
        "slow: {}",
        input()
    );
    let text = once.to_string();
    assert_eq!(text, again.to_string(), "{}", input());
    // An impl that cannot be parsed may be passed on unchanged, so that the compiler reports it.
    let read = *name != "handlers" || syn::parse2::<syn::Item>(item.clone()).is_ok();
    if !read && !text.contains("compile_error") {
        assert!(
            syn::parse2::<syn::File>(once.clone()).is_err() || is_whole_but_for_marks(item),
            "no error for an impl that cannot be parsed: {} gives {text}",
            input()
        );
    }
    if read && !text.contains("compile_error") {
        assert!(
            syn::parse2::<syn::File>(once).is_ok(),
            "neither code nor a mistake: {} gives {text}",
            input()
        );
        assert!(
            syn::parse2::<syn::File>(edited).is_ok(),
            "no code for an editor: {}",
            input()
        );
    }
}

/// Returns all states of the input while it is typed from start to end, with open delimiters
/// closed, as editors do it.
fn beginnings(whole: &TokenStream) -> Vec<TokenStream> {
    let trees: Vec<TokenTree> = whole.clone().into_iter().collect();
    let mut all = vec![TokenStream::new()];
    for (at, tree) in trees.iter().enumerate() {
        let before: TokenStream = trees.iter().take(at).cloned().collect();
        if let TokenTree::Group(group) = tree {
            for inner in beginnings(&group.stream()) {
                let mut typed = before.clone();
                typed.extend([TokenTree::Group(Group::new(group.delimiter(), inner))]);
                all.push(typed);
            }
        }
        let mut typed = before;
        typed.extend([tree.clone()]);
        all.push(typed);
    }
    all
}

#[test]
fn valid_inputs_give_no_error() {
    for (number, arguments, item) in VALID {
        let Some((name, run)) = MACROS.get(*number) else {
            continue;
        };
        let output = run(tokens(arguments), tokens(item)).to_string();
        assert!(!output.contains("compile_error"), "{name}: {output}");
    }
}

#[test]
fn unfinished_input_does_not_panic() {
    for (number, arguments, item) in VALID {
        let (arguments, item) = (tokens(arguments), tokens(item));
        for typed in beginnings(&item).into_iter().step_by(thinning().into()) {
            run(*number, &arguments, &typed);
        }
        for typed in beginnings(&arguments) {
            run(*number, &typed, &item);
        }
    }
}

/// A random number generator with a fixed seed.
struct Random(u64);

impl Random {
    fn below(&mut self, limit: usize) -> usize {
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 7;
        self.0 ^= self.0 << 17;
        usize::try_from(self.0 >> 33).unwrap_or(0) % limit.max(1)
    }

    fn one_of<'a, T>(&mut self, all: &'a [T]) -> Option<&'a T> {
        let at = self.below(all.len());
        all.get(at)
    }
}

const WORDS: &[&str] = &[
    "actor",
    "reply",
    "mailbox",
    "enum",
    "struct",
    "impl",
    "for",
    "fn",
    "self",
    "Self",
    "crate",
    "super",
    "async",
    "unsafe",
    "const",
    "where",
    "type",
    "gen",
    "pub",
    "dyn",
    "_",
    "Context",
    "Counter",
    "CounterActor",
    "double",
    "child",
    "latest",
    "by",
    "limit",
    "per",
    "batch",
    "every",
    "error",
    "deferred",
    "high",
    "unbounded",
    "lock_free",
    "wait",
    "strategy",
    "backoff",
    "min",
    "cfg",
    "cfg_attr",
    "doc",
    "größe",
    "Self_",
    "ready",
    "ctx",
    "static",
    "as",
    "ref",
    "mut",
];

fn tree(random: &mut Random, depth: usize) -> TokenTree {
    match random.below(if depth > 3 { 7 } else { 10 }) {
        0..3 => {
            let word = random.one_of(WORDS).copied().unwrap_or("x");
            Ident::new(word, Span::call_site()).into()
        }
        3 => {
            let mark = random.one_of(&[
                '=', ',', ':', '<', '>', '#', '!', '&', '-', '.', ';', '\'', '?', '|', '*',
            ]);
            let spacing = match random.below(2) {
                0 => Spacing::Alone,
                _ => Spacing::Joint,
            };
            match mark {
                // A lone apostrophe is no token.
                None | Some('\'') => Punct::new('=', spacing).into(),
                Some(mark) => Punct::new(*mark, spacing).into(),
            }
        }
        4 => match random.below(8) {
            0 => Literal::u64_unsuffixed(0),
            1 => Literal::u8_suffixed(4),
            2 => Literal::f64_unsuffixed(1.5),
            3 => Literal::string("5s"),
            4 => Literal::string("99999999999999999999h 1.1.1s ß"),
            5 => Literal::character('x'),
            6 => Literal::byte_string(b"5s"),
            _ => Literal::u128_unsuffixed(u128::MAX),
        }
        .into(),
        5 => Ident::new_raw("match", Span::call_site()).into(),
        6 => Ident::new("A", Span::call_site()).into(),
        _ => {
            let delimiter = match random.below(4) {
                0 => Delimiter::Brace,
                1 => Delimiter::Bracket,
                2 => Delimiter::None,
                _ => Delimiter::Parenthesis,
            };
            Group::new(delimiter, trees(random, depth + 1)).into()
        }
    }
}

fn trees(random: &mut Random, depth: usize) -> TokenStream {
    let many = random.below(8);
    (0..many).map(|_| tree(random, depth)).collect()
}

/// Returns the tokens with a random change in one place: a token is replaced, removed, inserted or
/// repeated.
fn changed(random: &mut Random, whole: &TokenStream) -> TokenStream {
    let mut trees: Vec<TokenTree> = whole.clone().into_iter().collect();
    let at = random.below(trees.len());
    let inside = match trees.get(at) {
        Some(TokenTree::Group(group)) if random.below(5) > 0 => Some(group.clone()),
        _ => None,
    };
    let new = match &inside {
        Some(group) => Group::new(group.delimiter(), changed(random, &group.stream())).into(),
        None => tree(random, 1),
    };
    match (inside.is_some(), random.below(4)) {
        _ if trees.is_empty() => trees.push(new),
        (true, _) | (_, 0) => {
            trees.splice(at..=at, [new]);
        }
        (_, 1) => {
            trees.remove(at);
        }
        (_, 2) => trees.insert(at, new),
        _ => {
            let twice = trees.get(at).cloned();
            trees.splice(at..at, twice);
        }
    }
    trees.into_iter().collect()
}

/// Returns the factor by which a short run has fewer inputs than a long one.
fn thinning() -> u8 {
    std::env::var_os("ZCTOR_LONG_TESTS").map_or(20, |_| 1)
}

fn seeds(all: u64) -> std::ops::RangeInclusive<u64> {
    1..=all / u64::from(thinning())
}

#[test]
fn changed_input_does_not_panic() {
    for seed in seeds(300) {
        let mut random = Random(0x9E37_79B9_7F4A_7C15_u64.wrapping_mul(seed));
        for (number, arguments, item) in VALID {
            let (mut arguments, mut item) = (tokens(arguments), tokens(item));
            for _ in 0..=random.below(3) {
                match random.below(3) {
                    0 => arguments = changed(&mut random, &arguments),
                    _ => item = changed(&mut random, &item),
                }
            }
            run(*number, &arguments, &item);
        }
    }
}

#[test]
fn random_tokens_do_not_panic() {
    let (enums, impls) = ("enum A { B }", "impl AActor for S { fn b(&self) {} }");
    for seed in seeds(800) {
        let mut random = Random(0xD1B5_4A32_D192_ED03_u64.wrapping_mul(seed));
        for number in 0..MACROS.len() {
            let item = if number == 2 { impls } else { enums };
            run(number, &trees(&mut random, 0), &tokens(item));
            let none = TokenStream::new();
            run(number, &none, &trees(&mut random, 0));
            // Inside the braces of the item.
            let inner = Group::new(Delimiter::Brace, trees(&mut random, 0));
            let head = if number == 2 {
                "impl AActor for S"
            } else {
                "enum A"
            };
            let mut item = tokens(head);
            item.extend([TokenTree::Group(inner)]);
            run(number, &none, &item);
            // Inside an attribute of a variant, or among the parameters of a handler.
            let inner = trees(&mut random, 0);
            let mark = random
                .one_of(crate::wording::marks::MARKS)
                .copied()
                .unwrap_or("reply");
            let mark = Ident::new(mark, Span::call_site());
            let item = if number == 2 {
                quote::quote!(impl AActor for S { fn b(#inner) -> u8 {} })
            } else {
                quote::quote!(enum A { #[#mark(#inner)] B(u8) })
            };
            run(number, &none, &item);
        }
    }
}
