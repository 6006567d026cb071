//! The keys of objectives, with their help.

use syncline_model::document::{Key, KeyTable};

/// The keys of `slos/<name>.yaml`.
#[rustfmt::skip]
pub static OBJECTIVE: KeyTable = KeyTable {
    title: "Objectives",
    intro: "`slos/<name>.yaml`, in the form of [OpenSLO](https://openslo.com) v1. See [objectives](reports.md#objectives).",
    keys: &[
        Key::required("apiVersion", "`openslo/v1`, `SLO`"),
        Key::required("kind", "`openslo/v1`, `SLO`"),
        Key::required("metadata", "").members(&[
            Key::required("name", ""),
            Key::optional("displayName", ""),
            Key::optional("labels", "ignored"),
            Key::optional("annotations", "ignored"),
        ]),
        Key::required("spec", "").members(&[
            Key::optional("description", ""),
            Key::required("service", "the process"),
            Key::required("indicator", "see [indicator](#indicator)").table(&INDICATOR),
            Key::required("timeWindow", "a list of one").in_list().members(&[
                Key::required("duration", ""),
                Key::optional("isRolling", "`true`"),
            ]),
            Key::required("budgetingMethod", "`Occurrences`"),
            Key::required("objectives", "a list of one").in_list().members(&[
                Key::required("target", ""),
                Key::optional("displayName", ""),
            ]),
        ]),
    ],
};

/// The keys in `spec.indicator`.
#[rustfmt::skip]
pub static INDICATOR: KeyTable = KeyTable {
    title: "Indicator",
    intro: "In `spec.indicator`.",
    keys: &[
        Key::optional("metadata", "ignored"),
        Key::required("spec", "").members(&[
            Key::required("ratioMetric", "").members(&[
                Key::optional("counter", ""),
                Key::required("good", "").members(&[
                    Key::required("metricSource", "").members(&[
                        Key::required("type", "`syncline`"),
                        Key::required("spec", "").members(&[
                            Key::optional("milestone", "in `good`"),
                            Key::optional("process", "in `total`"),
                        ]),
                    ]),
                ]),
                Key::required("total", "").members(&[
                    Key::required("metricSource", "").members(&[
                        Key::required("type", "`syncline`"),
                        Key::required("spec", "").members(&[
                            Key::optional("milestone", "in `good`"),
                            Key::optional("process", "in `total`"),
                        ]),
                    ]),
                ]),
            ]),
        ]),
    ],
};
