//! The attribute [`macro@async_impl`], which shortens the build, and the derives of typed rules.

mod derive;

use proc_macro::TokenStream;
use quote::{format_ident, quote};
use syn::visit_mut::{self, VisitMut};
use syn::{
    FnArg, Ident, ImplItem, ImplItemFn, ItemImpl, Lifetime, Receiver, ReceiverKind, ReturnType, Signature,
    TypeReference, parse_macro_input, parse_quote,
};

/// Converts a struct to and from a map, or an enum without data to and from a word. Only for the crate `syncline-actors`.
#[doc(hidden)]
#[proc_macro_derive(Data, attributes(data))]
pub fn derive_data(item: TokenStream) -> TokenStream {
    derive::derive_data(&parse_macro_input!(item))
}

/// Reads an enum of messages or outcomes. Only for the crate `syncline-actors`.
#[doc(hidden)]
#[proc_macro_derive(Incoming, attributes(data))]
pub fn derive_incoming(item: TokenStream) -> TokenStream {
    derive::derive_incoming(&parse_macro_input!(item))
}

/// Writes an enum of calls. Only for the crate `syncline-actors`.
#[doc(hidden)]
#[proc_macro_derive(Outgoing, attributes(data))]
pub fn derive_outgoing(item: TokenStream) -> TokenStream {
    derive::derive_outgoing(&parse_macro_input!(item))
}

/// Implements a trait that was declared with `#[async_trait]`, for a type of this crate. The methods must take `self` by reference, and
/// have no generic parameters.
///
/// `#[async_trait]` puts bounds on lifetimes around each future. Under such bounds the compiler does not remember which types are `Send`
/// (rust-lang/rust#87012), and walks through all that the future can reach, again for each method. This attribute boxes the future in a
/// function without bounds.
#[proc_macro_attribute]
pub fn async_impl(_: TokenStream, item: TokenStream) -> TokenStream {
    let mut block = parse_macro_input!(item as ItemImpl);
    let name = block.trait_.as_ref().and_then(|(path, _)| path.segments.last());
    let name = name.expect("`async_impl` is for the implementation of a trait").ident.clone();
    let mut moved = Vec::new();
    for item in &mut block.items {
        if let ImplItem::Fn(method) = item
            && method.sig.asyncness.is_some()
        {
            moved.extend(move_body(method, &name));
        }
    }
    let (own, (generics, _, bounds)) = (&block.self_ty, block.generics.split_for_impl());
    quote! {
        #block
        #[allow(non_snake_case, clippy::unused_async, reason = "the trait sets the signatures")]
        impl #generics #own #bounds { #(#moved)* }
    }
    .into()
}

/// Returns a function with the body of `method`, and one that boxes its future. `method` then calls the latter.
fn move_body(method: &mut ImplItemFn, of_trait: &Ident) -> [ImplItemFn; 2] {
    let mut plain = method.clone();
    plain.sig.ident = format_ident!("{of_trait}_{}", method.sig.ident);
    let (mut outer, arguments) = box_signature(&method.sig);

    let mut boxed = outer.clone();
    boxed.ident = format_ident!("{}_boxed", plain.sig.ident);
    boxed.generics = parse_quote!(<'async_trait>);
    LifetimeNamer(|| parse_quote!('async_trait)).visit_signature_mut(&mut boxed);

    let mut lives: Vec<Lifetime> = Vec::new();
    LifetimeNamer(|| {
        let life = Lifetime::new(&format!("'life{}", lives.len()), of_trait.span());
        lives.push(life.clone());
        life
    })
    .visit_signature_mut(&mut outer);
    outer.generics = parse_quote!(<#(#lives: 'async_trait,)* 'async_trait>);
    outer.generics.where_clause = Some(parse_quote!(where Self: 'async_trait));

    let (plain_name, boxed_name) = (&plain.sig.ident, &boxed.ident);
    *method = parse_quote!(#outer { self.#boxed_name(#(#arguments),*) });
    [parse_quote!(#boxed { Box::pin(self.#plain_name(#(#arguments),*)) }), plain]
}

/// Returns the signature with a boxed future as its result, and the names that it gives to the arguments.
fn box_signature(written: &Signature) -> (Signature, Vec<Ident>) {
    let (mut signature, mut names) = (Signature { asyncness: None, ..written.clone() }, Vec::new());
    for input in &mut signature.inputs {
        if let FnArg::Typed(argument) = input {
            let name = format_ident!("argument{}", names.len());
            argument.pat = parse_quote!(#name);
            names.push(name);
        }
    }
    let result = match &written.output {
        ReturnType::Default => quote!(()),
        ReturnType::Type(_, result) => quote!(#result),
    };
    signature.output =
        parse_quote!(-> ::std::pin::Pin<Box<dyn Future<Output = #result> + Send + 'async_trait>>);
    (signature, names)
}

/// Gives each elided lifetime the name that its function returns.
struct LifetimeNamer<F>(F);

impl<F: FnMut() -> Lifetime> VisitMut for LifetimeNamer<F> {
    fn visit_receiver_mut(&mut self, receiver: &mut Receiver) {
        if let ReceiverKind::Reference(_, lifetime, _) = &mut receiver.kind {
            lifetime.get_or_insert_with(&mut self.0);
        }
    }

    fn visit_type_reference_mut(&mut self, reference: &mut TypeReference) {
        reference.lifetime.get_or_insert_with(&mut self.0);
        visit_mut::visit_type_reference_mut(self, reference);
    }

    fn visit_lifetime_mut(&mut self, lifetime: &mut Lifetime) {
        if lifetime.ident == "_" {
            *lifetime = self.0();
        }
    }
}
