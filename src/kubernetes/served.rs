//! The differences between stored and served objects that every current kube-apiserver has.

use serde_json::{Map, Value, json};

/// Changes a stored object as kube-apiserver does when it reads it.
pub(super) fn convert(object: &mut Value) {
    let has_type = |api_version: &str, kind: &str| {
        object["apiVersion"] == api_version && object["kind"] == kind
    };
    if has_type("apiextensions.k8s.io/v1beta1", "CustomResourceDefinition") {
        // Definitions are still stored in a version that is no longer served.
        object["apiVersion"] = "apiextensions.k8s.io/v1".into();
        if let Some(Value::Object(spec)) = object.get_mut("spec") {
            convert_definition(spec);
        }
    } else if has_type("apiregistration.k8s.io/v1beta1", "APIService") {
        object["apiVersion"] = "apiregistration.k8s.io/v1".into();
    } else if has_type("apps/v1", "StatefulSet") {
        for claim in objects_in(object.pointer_mut("/spec/volumeClaimTemplates")) {
            claim.insert("apiVersion".to_owned(), "v1".into());
            claim.insert("kind".to_owned(), "PersistentVolumeClaim".into());
        }
    }
}

/// Returns the objects in a list.
fn objects_in(list: Option<&mut Value>) -> impl Iterator<Item = &mut Map<String, Value>> {
    let items = list.and_then(Value::as_array_mut).into_iter().flatten();
    items.filter_map(Value::as_object_mut)
}

/// Converts the `spec` of a definition from v1beta1, which stores once what all versions share.
fn convert_definition(spec: &mut Map<String, Value>) {
    spec.remove("version");
    spec.retain(|name, value| name != "preserveUnknownFields" || *value == true);

    for (name_in_spec, name_in_version) in [
        ("validation", "schema"),
        ("subresources", "subresources"),
        ("additionalPrinterColumns", "additionalPrinterColumns"),
        ("selectableFields", "selectableFields"),
    ] {
        if let Some(shared) = spec.remove(name_in_spec) {
            for version in objects_in(spec.get_mut("versions")) {
                version.insert(name_in_version.to_owned(), shared.clone());
            }
        }
    }

    for version in objects_in(spec.get_mut("versions")) {
        for column in objects_in(version.get_mut("additionalPrinterColumns")) {
            if let Some(path) = column.remove("JSONPath") {
                column.insert("jsonPath".to_owned(), path);
            }
        }
    }

    if let Some(Value::Object(conversion)) = spec.get_mut("conversion")
        && let Some(config) = conversion.remove("webhookClientConfig")
    {
        let versions = conversion.remove("conversionReviewVersions");
        let webhook = json!({"clientConfig": config, "conversionReviewVersions": versions});
        conversion.insert("webhook".to_owned(), webhook);
    }
}
