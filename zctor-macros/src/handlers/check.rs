//! Validation of the functions under `#[handlers]`.

use proc_macro2::{Ident, TokenStream};
use quote::{ToTokens, quote};
use syn::spanned::Spanned;
use syn::{
    Attribute, GenericArgument, GenericParam, Path, PathArguments, PathSegment, ReturnType, Type,
    parse_quote,
};

use super::context::{context, is_context, last_name};
use super::hooks::{self, HOOKS};
use super::model::{Arguments, Broken, Handler, Handlers, Item, Parameters, Replying};
use super::ready::ready;
use crate::diag::Report;
use crate::model::attributes::Attributes;
use crate::model::names::{identifier, unraw};
use crate::parse::value::compact;
use crate::syntax::{FnArg, ImplItem, ImplItemFn, ItemImpl, Pat, Receiver, ReceiverKind};
use crate::wording::handlers as say;

/// Validates the impl, function by function.
pub(crate) fn check(mut head: ItemImpl, arguments: Arguments, report: &mut Report) -> Handlers {
    head.attrs.retain(|attr| {
        let again = attr
            .path()
            .segments
            .last()
            .is_some_and(|last| last.ident == "handlers");
        if again {
            report.at(attr.path().span(), say::handlers_twice());
        }
        !again
    });
    super::lifetimes::remove(&mut head, report);
    let mut protocol = protocol(&mut head, &arguments, report);
    let state = head.self_ty.clone();
    let private = match arguments.root {
        Some((_, Some(path))) => quote!(#path::__private),
        _ => {
            let root = crate::manifest::root();
            quote!(#root::__private)
        }
    };
    let private = crate::tokens::shared(private);
    super::bounds::add(&mut head, &private);
    let mut seen: Vec<(Ident, bool)> = Vec::new();
    let mut unread: Vec<Item> = Vec::new();
    for one in std::mem::take(&mut head.unread) {
        unread.extend(super::unread::item(one.tokens, &protocol, report));
    }
    let (mut items, mut inherent, mut place) = (Vec::new(), Vec::new(), 0);
    for item in std::mem::take(&mut head.items) {
        let ImplItem::Fn(function) = item else {
            items.push(Item::Other(item));
            continue;
        };
        let name = function.sig.ident.clone();
        let conditional = !conditions(&function.attrs).is_empty();
        if seen
            .iter()
            .any(|(first, other)| *first == name && !conditional && !other)
        {
            report.at(name.span(), say::duplicate(&unraw(&name)));
            continue;
        }
        seen.push((name, conditional));
        if is_constructor(&function, &state) {
            let name = &function.sig.ident;
            report.at(name.span(), say::constructor(&unraw(name)));
            inherent.push(*function);
            continue;
        }
        if handles_all(&function, &protocol) {
            let (name, actor) = (&function.sig.ident, compact(&protocol.to_token_stream()));
            report.at(name.span(), say::one_for_all(&unraw(name), &actor));
            inherent.push(*function);
            continue;
        }
        let mut item = handler(*function, &private, &protocol, &state, report);
        if let Item::Handler(handler) = &mut item
            && !HOOKS.contains(&unraw(&handler.function.sig.ident).as_str())
        {
            handler.place = place;
            place += 1;
        }
        items.push(item);
    }
    items.append(&mut unread);
    if arguments.protocol.is_some()
        && let Some(last) = own_trait(&head, &protocol)
    {
        let written = compact(&last.to_token_stream());
        let generics = written.trim_start_matches(|letter| letter != '<');
        let message = say::trait_as_protocol(&unraw(&last.ident), generics, &last_name(&state));
        report.on(&protocol, message);
        protocol = report.latest_error_type();
    }
    let concrete = head.generics.params.is_empty() && !matches!(protocol, Type::Verbatim(_));
    Handlers {
        private,
        head,
        protocol,
        concrete,
        inspect: arguments.inspect.and_then(|(_, inspect)| inspect),
        items,
        inherent,
    }
}

/// Returns true for a constructor: a function without `self` that returns the state. It belongs in
/// another impl.
fn is_constructor(function: &ImplItemFn, state: &Type) -> bool {
    let takes = matches!(function.sig.inputs.first(), Some(FnArg::Receiver(_)));
    let ReturnType::Type(_, ty) = &function.sig.output else {
        return false;
    };
    let gives = matches!(&**ty, Type::Path(path) if path.path.is_ident("Self"));
    let written = |ty: &Type| ty.to_token_stream().to_string();
    // A handler may return the state as its answer, with a forgotten `&self`. So a constructor must
    // have one of the usual names as well.
    let name = unraw(&function.sig.ident);
    if HOOKS.contains(&name.as_str()) {
        return false;
    }
    let named = MAKERS.iter().any(|start| {
        let rest = name.strip_prefix(start);
        rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('_'))
    });
    !takes && (gives || named && written(ty) == written(state))
}

/// Prefixes of constructors.
const MAKERS: &[&str] = &[
    "new", "default", "from", "with", "empty", "zero", "create", "make", "build", "open", "load",
];

/// Returns true for the factories of a supervisor, which need no attribute, and reports it.
pub(crate) fn makes_children(head: &ItemImpl, arguments: &Arguments, report: &mut Report) -> bool {
    let Some((path, _)) = &head.trait_ else {
        return false;
    };
    let Some(last) = path
        .segments
        .last()
        .filter(|_| arguments.protocol.is_none())
    else {
        return false;
    };
    let name = unraw(&last.ident);
    let children = name.len() > "Children".len() && name.ends_with("Children");
    if children {
        report.at(last.ident.span(), say::factories(&name));
    }
    children
}

/// Returns the enum that was given as an argument, or else the path of the trait without `Actor`.
fn protocol(head: &mut ItemImpl, arguments: &Arguments, report: &mut Report) -> Type {
    if let Some((_, Some(given))) = &arguments.protocol {
        return given.clone();
    }
    let state = compact(&head.self_ty.to_token_stream());
    let Some((written, _)) = &mut head.trait_ else {
        return parse_quote!(());
    };
    let mut path = written.clone();
    let Some(last) = path.segments.last_mut() else {
        return parse_quote!(());
    };
    let name = unraw(&last.ident);
    let actor = name
        .strip_suffix("Actor")
        .and_then(|rest| identifier(rest, last.ident.span()));
    match actor {
        Some(actor) => last.ident = actor,
        None => {
            report.at(last.ident.span(), say::not_an_actor_trait(&name, &state));
            // The name is most likely that of the enum.
            let meant = identifier(&format!("{name}Actor"), last.ident.span());
            match (written.segments.last_mut(), meant) {
                (Some(written), Some(meant)) if !is_of_a_trait(&name) => written.ident = meant,
                _ => return report.latest_error_type(),
            }
        }
    }
    Type::Path(syn::TypePath {
        attrs: Vec::new(),
        qself: None,
        path,
    })
}

/// Returns the last segment of the impl's trait if `protocol` has the same path, because one path cannot name both
/// an enum and a trait. The last name alone proves nothing: the enum `a::Peers` may have the part `b::Peers`.
fn own_trait<'a>(head: &'a ItemImpl, protocol: &Type) -> Option<&'a PathSegment> {
    let (Some((of_trait, _)), Type::Path(given)) = (&head.trait_, protocol) else {
        return None;
    };
    let names = |path: &Path| Vec::from_iter(path.segments.iter().map(|it| unraw(&it.ident)));
    let written = names(of_trait);
    let is_same = given.qself.is_none()
        && given.path.leading_colon.is_some() == of_trait.leading_colon.is_some()
        && names(&given.path) == written
        // Each `$crate` may stand for another crate.
        && !written.iter().any(|name| name == "$crate");
    of_trait.segments.last().filter(|_| is_same)
}

/// Returns true if a name looks like that of a trait, and not like that of an actor.
fn is_of_a_trait(name: &str) -> bool {
    ["ing", "able", "Trait", "Handler", "Handlers", "Methods"]
        .iter()
        .any(|end| name.ends_with(end))
}

/// Returns true if the function is meant to handle all messages, as in other libraries. Here, each
/// message has its own handler.
fn handles_all(function: &ImplItemFn, protocol: &Type) -> bool {
    let written = |ty: &Type| ty.to_token_stream().to_string();
    let name = unraw(&function.sig.ident);
    let typed = function.sig.typed();
    let whole = typed
        .iter()
        .any(|one| written(&one.ty) == written(protocol));
    let named = ["handle", "receive", "process", "dispatch", "on_message"];
    whole && named.iter().any(|start| name.starts_with(start))
}

fn handler(
    mut function: ImplItemFn,
    private: &TokenStream,
    protocol: &Type,
    state: &Type,
    report: &mut Report,
) -> Item {
    qualifiers(&mut function, report);
    if function.sig.ident == "ready" {
        let generic = generic(&function);
        let function = ready(function, generic, private, protocol, report);
        return Item::Ready(Box::new(function));
    }
    let name = unraw(&function.sig.ident);
    if HOOKS.contains(&name.as_str()) && hooks::is_broken(&function, protocol, state, report) {
        function.sig.inputs = parse_quote!(&mut self);
        return Item::Broken(Box::new(Broken {
            function,
            says: report.latest_error_type(),
            fields: hooks::parameters(&name),
        }));
    }
    let reads = receiver(&mut function, report);
    if let Some(at) = generic(&function) {
        report.on(at, say::generic(&unraw(&function.sig.ident)));
        let says = report.latest_error_type();
        let typed = function.sig.typed();
        let context = function.sig.inputs.last().is_some_and(is_context);
        let fields = typed.len() - usize::from(context);
        return Item::Broken(Box::new(Broken {
            function,
            says,
            fields,
        }));
    }
    if let ReturnType::Type(_, ty) = &function.sig.output
        && let Type::ImplTrait(opaque) = &**ty
    {
        let future = opaque.to_token_stream().to_string().contains("Future");
        report.on(
            opaque,
            say::opaque_return(&unraw(&function.sig.ident), future),
        );
        function.sig.output =
            ReturnType::Type(Default::default(), Box::new(report.latest_error_type()));
    }
    // The result of a hook is not sent anywhere.
    if let ReturnType::Type(_, ty) = &mut function.sig.output
        && !HOOKS.contains(&unraw(&function.sig.ident).as_str())
    {
        crate::validate::borrows_answer(ty, report);
    }
    whole_message(&mut function, protocol, report);
    let takes_context = context(&mut function, protocol, state, report);
    super::escaping_self::check(&mut function, takes_context, report);
    let parameters = parameters(&function, takes_context);
    let reply = reply(&function, takes_context);
    let import = takes_context.then(|| super::context::qualify(&mut function, private, protocol));
    Item::Handler(Box::new(Handler {
        place: 0,
        function,
        reads,
        takes_context,
        import: import.flatten(),
        reply,
        parameters,
    }))
}

/// Reports a parameter with the type of the whole enum. No message can contain its own enum by
/// value, so it is no field.
fn whole_message(function: &mut ImplItemFn, protocol: &Type, report: &mut Report) {
    let written = |ty: &Type| ty.to_token_stream().to_string();
    let name = unraw(&function.sig.ident);
    let whole = written(protocol);
    for input in &mut function.sig.inputs {
        if let FnArg::Typed(typed) = input
            && written(&typed.ty) == whole
        {
            report.on(
                &typed.ty,
                say::whole_message(&name, &compact(&protocol.to_token_stream())),
            );
            typed.ty = report.latest_error_type();
        }
    }
}

/// Reports `const`, `unsafe` and `extern`, and removes them.
fn qualifiers(function: &mut ImplItemFn, report: &mut Report) {
    let sig = &mut function.sig;
    let name = unraw(&sig.ident);
    if let Some(token) = sig.constness.take() {
        report.at(token.span, say::qualified("const", &name));
    }
    if let Some(token) = sig.unsafety.take() {
        report.at(token.span, say::qualified("unsafe", &name));
    }
    if let Some(abi) = sig.abi.take() {
        report.on(&abi, say::qualified("extern", &name));
    }
}

/// Changes the receiver to `&mut self`, as the trait declares it. Returns the original one if it is
/// `&self`.
fn receiver(function: &mut ImplItemFn, report: &mut Report) -> Option<Receiver> {
    let name = unraw(&function.sig.ident);
    let mut reads = None;
    match function.sig.inputs.first_mut() {
        Some(FnArg::Receiver(receiver)) => {
            let as_the_trait_has_it = by_reference(receiver);
            let written = std::mem::replace(receiver, as_the_trait_has_it);
            match &written.kind {
                ReceiverKind::Reference(_, _, None) => reads = Some(written),
                ReceiverKind::Reference(..) => {}
                ReceiverKind::Value => report.on(&written, say::self_by_value()),
                _ => report.on(&written, say::self_with_type()),
            }
        }
        _ => {
            report.at(function.sig.ident.span(), say::no_receiver(&name));
            function.sig.inputs.insert(0, parse_quote!(&mut self));
        }
    }
    reads
}

fn by_reference(receiver: &Receiver) -> Receiver {
    let span = receiver.self_token.span;
    let (and, lifetime, mutable) = match &receiver.kind {
        ReceiverKind::Reference(and, lifetime, mutable) => (*and, lifetime.clone(), *mutable),
        _ => (syn::Token![&](span), None, None),
    };
    let mutable = mutable.unwrap_or(syn::Token![mut](span));
    Receiver {
        attrs: receiver.attrs.clone(),
        mutability: None,
        self_token: receiver.self_token,
        kind: ReceiverKind::Reference(and, lifetime, Some(mutable)),
    }
}

/// Returns the tokens that make a handler generic. Lifetimes do not.
fn generic(function: &ImplItemFn) -> Option<TokenStream> {
    let mut parameters = function.sig.generics.params.iter();
    if parameters.any(|parameter| !matches!(parameter, GenericParam::Lifetime(_))) {
        return Some(function.sig.generics.params.to_token_stream());
    }
    function.sig.inputs.iter().find_map(|input| match input {
        FnArg::Typed(typed) if matches!(typed.ty, Type::ImplTrait(_)) => {
            Some(typed.ty.to_token_stream())
        }
        _ => None,
    })
}

/// Returns the last parameter before the context, if it is a `Reply`.
fn reply(function: &ImplItemFn, takes_context: bool) -> Option<Replying> {
    let mut typed = function.sig.typed();
    typed.truncate(typed.len() - usize::from(takes_context));
    let at = &typed.last()?.ty;
    let Type::Path(path) = at else {
        return None;
    };
    let last = path.path.segments.last()?;
    let PathArguments::AngleBracketed(arguments) = &last.arguments else {
        return None;
    };
    if last.ident != "Reply" {
        return None;
    }
    let (mut types, mut parameters) = (Vec::new(), Vec::new());
    for argument in &arguments.args {
        if let GenericArgument::Type(ty) = argument {
            types.push(ty.clone());
        }
    }
    for one in &typed {
        parameters.push(conditions(&one.attrs));
    }
    Some(Replying {
        at: at.clone(),
        types,
        parameters,
    })
}

/// Returns the `#[cfg]` attributes.
pub(super) fn conditions(attrs: &[Attribute]) -> Attributes {
    let mut all = Attributes::default();
    for attr in attrs {
        if attr.path().is_ident("cfg") {
            all.0.push(attr.clone());
        }
    }
    all
}

/// Returns the names of the parameters for fields, or `None` if there are none, or if one is a
/// destructuring pattern.
fn parameters(function: &ImplItemFn, takes_context: bool) -> Option<Parameters> {
    let typed = function.sig.typed();
    let fields = typed.len() - usize::from(takes_context);
    let mut names = Vec::new();
    for typed in typed.iter().take(fields) {
        let cfg = conditions(&typed.attrs);
        match &typed.pat {
            Pat::Ident(name) if name.subpat.is_empty() => names.push((cfg, unraw(&name.ident))),
            Pat::Wild(_) => names.push((cfg, "_".to_owned())),
            Pat::Ident(_) | Pat::Other(_) => return None,
        }
    }
    // A reported type belongs to no field, so the names cannot be compared.
    if typed
        .iter()
        .any(|typed| matches!(typed.ty, Type::Verbatim(_)))
    {
        return None;
    }
    let first = typed.first()?.pat.span();
    let last = typed.get(fields.checked_sub(1)?)?.pat.span();
    Some(Parameters { names, first, last })
}
