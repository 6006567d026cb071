//! Converts the structs and enums of typed rules to and from values. The traits are in `actors/rules/data.rs`.

use quote::{ToTokens, format_ident, quote};
use syn::{Attribute, Data, DataEnum, DeriveInput, Field, Fields, Ident, LitStr, Variant};

/// The options in `#[data(…)]`.
#[derive(Default)]
struct DataOptions {
    name: Option<String>,
    flags: Vec<String>,
}

impl DataOptions {
    fn of(attributes: &[Attribute]) -> Self {
        let mut options = Self::default();
        for attribute in attributes.iter().filter(|attribute| attribute.path().is_ident("data")) {
            let parsed = attribute.parse_nested_meta(|option| {
                let word = option.path.to_token_stream().to_string();
                match word.as_str() {
                    "name" => options.name = Some(option.value()?.parse::<LitStr>()?.value()),
                    "default" | "sparse" | "null" | "receiver" => options.flags.push(word),
                    _ => return Err(option.error("unknown option")),
                }
                Ok(())
            });
            parsed.expect("`data` takes `name = \"…\"`, `default`, `sparse`, `null` or `receiver`");
        }
        options
    }

    fn has(&self, flag: &str) -> bool {
        self.flags.iter().any(|own| own == flag)
    }
}

/// Returns the name in the data: the given one, or the name in Rust in snake case.
fn to_name(attributes: &[Attribute], ident: &Ident) -> String {
    DataOptions::of(attributes).name.unwrap_or_else(|| {
        let mut name = String::new();
        for letter in ident.to_string().chars() {
            if letter.is_uppercase() && !name.is_empty() {
                name.push('_');
            }
            name.push(letter.to_ascii_lowercase());
        }
        name
    })
}

fn get_ident(field: &Field) -> &Ident {
    field.ident.as_ref().expect("the members of data have names")
}

fn list_variants(input: &DeriveInput) -> (Vec<&Variant>, Vec<String>) {
    let Data::Enum(DataEnum { variants, .. }) = &input.data else { panic!("this derives only for enums") };
    variants.iter().map(|variant| (variant, to_name(&variant.attrs, &variant.ident))).unzip()
}

/// Returns the expression that reads the struct or variant `own` from the variable `value`, in one pass over its members.
fn decode_members(own: &dyn ToTokens, fields: &Fields) -> impl ToTokens + use<> {
    let names: Vec<_> = fields.iter().map(|field| to_name(&field.attrs, get_ident(field))).collect();
    let (count, places) = (names.len(), 0..names.len());
    let members = fields.iter().zip(&names).enumerate().map(|(place, (field, name))| {
        let (ident, options) = (get_ident(field), DataOptions::of(&field.attrs));
        if options.has("default") || options.has("sparse") {
            quote!(#ident: crate::rules::data::decode_member::<Option<_>>(found[#place], #name)?.unwrap_or_default())
        } else {
            quote!(#ident: crate::rules::data::decode_member(found[#place], #name)?)
        }
    });
    quote!({
        let found = crate::rules::data::find_members::<#count>(value, |name| match name {
            #(#names => Some(#places),)*
            _ => None,
        });
        #own { #(#members),* }
    })
}

/// Returns the pattern that binds the members, and the expression that makes a map of them.
fn encode_members(fields: &Fields) -> (impl ToTokens + use<>, impl ToTokens + use<>) {
    let idents = fields.iter().map(get_ident);
    let puts = fields.iter().filter_map(|field| {
        let (ident, options) = (get_ident(field), DataOptions::of(&field.attrs));
        let name = to_name(&field.attrs, ident);
        let way = ["sparse", "null"].into_iter().find(|flag| options.has(flag)).unwrap_or("member");
        let put = format_ident!("put_{way}");
        (!options.has("receiver")).then(|| quote!(.#put(#name, #ident)))
    });
    (quote!({ #(#idents),* }), quote!(crate::rules::data::MemberWriter::default() #(#puts)* .finish()))
}

pub(crate) fn derive_data(input: &DeriveInput) -> proc_macro::TokenStream {
    let own = &input.ident;
    let Data::Struct(body) = &input.data else { return derive_words(input) };
    let names = body.fields.iter().map(|field| to_name(&field.attrs, get_ident(field)));
    let (decoded, (pattern, encoded)) =
        (decode_members(&quote!(Self), &body.fields), encode_members(&body.fields));
    quote! {
        #[automatically_derived]
        impl crate::rules::data::Named for #own {
            const NAMES: &'static [&'static str] = &[#(#names),*];
        }
        #[automatically_derived]
        impl crate::rules::data::Data for #own {
            fn decode(value: &crate::value::Value) -> Result<Self, crate::rules::data::Misfit> {
                crate::rules::data::require_map(value)?;
                Ok(#decoded)
            }
            fn encode(&self) -> crate::value::Value {
                let Self #pattern = self;
                #encoded
            }
        }
    }
    .into()
}

fn derive_words(input: &DeriveInput) -> proc_macro::TokenStream {
    let (own, (variants, names)) = (&input.ident, list_variants(input));
    let idents: Vec<_> = variants.iter().map(|variant| &variant.ident).collect();
    quote! {
        #[automatically_derived]
        impl crate::rules::data::Named for #own {
            const NAMES: &'static [&'static str] = &[#(#names),*];
        }
        #[automatically_derived]
        impl crate::rules::data::Word for #own {
            fn parse(word: &str) -> Option<Self> {
                match word { #(#names => Some(Self::#idents),)* _ => None }
            }
            fn word(self) -> &'static str {
                match self { #(Self::#idents => #names),* }
            }
        }
        #[automatically_derived]
        impl crate::rules::data::Data for #own {
            fn decode(value: &crate::value::Value) -> Result<Self, crate::rules::data::Misfit> {
                crate::rules::data::decode_word(value)
            }
            fn encode(&self) -> crate::value::Value {
                crate::rules::data::Word::word(*self).into()
            }
        }
    }
    .into()
}

pub(crate) fn derive_incoming(input: &DeriveInput) -> proc_macro::TokenStream {
    let (own, (variants, names)) = (&input.ident, list_variants(input));
    let decoded = variants.iter().map(|Variant { ident, fields, .. }| match fields {
        Fields::Unit => quote!(Self::#ident),
        Fields::Unnamed(_) => quote!(Self::#ident(crate::rules::data::Data::decode(value)?)),
        Fields::Named(_) => decode_members(&quote!(Self::#ident), fields).into_token_stream(),
    });
    quote! {
        #[automatically_derived]
        impl crate::rules::data::Named for #own {
            const NAMES: &'static [&'static str] = &[#(#names),*];
        }
        #[automatically_derived]
        impl crate::rules::data::Incoming for #own {
            fn decode(name: &str, value: &crate::value::Value) -> Result<Option<Self>, crate::rules::data::Misfit> {
                Ok(match name { #(#names => Some(#decoded),)* _ => None })
            }
        }
    }
    .into()
}

pub(crate) fn derive_outgoing(input: &DeriveInput) -> proc_macro::TokenStream {
    let (own, (variants, names)) = (&input.ident, list_variants(input));
    let encode = quote!(crate::rules::data::Data::encode);
    let arms = variants.iter().zip(&names).map(|(Variant { ident, fields, .. }, name)| {
        let nobody = quote!(crate::value::Value::Null);
        let (pattern, receiver, data) = match fields {
            Fields::Unnamed(_) if fields.len() == 1 => (quote!((data)), nobody, quote!(#encode(data))),
            Fields::Unnamed(_) => (quote!((to, data)), quote!(#encode(to)), quote!(#encode(data))),
            Fields::Unit | Fields::Named(_) => {
                let to = fields.iter().find(|field| DataOptions::of(&field.attrs).has("receiver"));
                let receiver = to.map(get_ident).map_or(nobody, |to| quote!(#encode(#to)));
                let (pattern, data) = encode_members(fields);
                (quote!(#pattern), receiver, quote!(#data))
            }
        };
        quote!(Self::#ident #pattern => crate::rules::data::EncodedCall { name: #name, receiver: #receiver, input: #data })
    });
    quote! {
        #[automatically_derived]
        impl crate::rules::data::Named for #own {
            const NAMES: &'static [&'static str] = &[#(#names),*];
        }
        #[automatically_derived]
        impl crate::rules::data::Outgoing for #own {
            fn encode(&self) -> crate::rules::data::EncodedCall {
                match self { #(#arms),* }
            }
        }
    }
    .into()
}
