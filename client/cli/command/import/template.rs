//! Parses BOINC's input and output templates.
//!
//! BOINC accepts more than XML: a template may lack a root element, and have a bare `&`.

use std::collections::BTreeMap;

use quick_xml::Reader;
use quick_xml::escape::unescape;
use quick_xml::events::Event;

const NO_NAME: &str = "a <file_ref> has no <open_name>";
const NAME_VARIES: &str = "a <file_ref> has neither an <open_name> nor a <physical_name>, so its \
    name would differ between units; add an <open_name>, and pass that to the program";

/// The children of an element, by name. An empty child inside of one, such as `<OUTFILE_0/>`, is
/// part of its text.
pub(super) type Fields = BTreeMap<String, String>;

/// The elements of a template.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Template {
    pub(super) file_infos: Vec<Fields>,
    pub(super) file_refs: Vec<Fields>,
    /// All other elements.
    pub(super) settings: Fields,
}

impl Template {
    /// `body` is the element that this kind of template must have.
    pub(super) fn parse(text: &str, body: &str) -> Result<Self, String> {
        let mut reader = Reader::from_str(text);
        reader.config_mut().allow_dangling_amp = true;
        let (mut template, mut open, mut has_body) = (Self::default(), Vec::new(), false);
        let at = |offset: u64, problem: &dyn std::fmt::Display| {
            let before = text.bytes().take(usize::try_from(offset).unwrap_or(usize::MAX));
            format!("line {}: {problem}", 1 + before.filter(|it| *it == b'\n').count())
        };
        loop {
            let event = reader.read_event().map_err(|it| at(reader.error_position(), &it))?;
            let (Event::Start(tag) | Event::Empty(tag)) = &event else {
                match event {
                    Event::End(_) => drop(open.pop()),
                    Event::Eof => break,
                    _ => {}
                }
                continue;
            };
            let name = tag.name().as_ref().to_owned();
            let has_content = matches!(event, Event::Start(_));
            has_body |= name == body;
            match name.as_str() {
                "file_info" => template.file_infos.push(Fields::new()),
                "file_ref" => template.file_refs.push(Fields::new()),
                "input_template" | "output_template" | "workunit" | "result" => {}
                _ => {
                    let content = has_content.then(|| reader.read_text(tag.name())).transpose();
                    let content = content.map_err(|it| at(reader.error_position(), &it))?;
                    let value = content.map(|it| text_of(&it));
                    template.fields(open.last()).insert(name, value.unwrap_or_default());
                    continue;
                }
            }
            open.extend(has_content.then_some(name));
        }
        match open.pop() {
            Some(name) => Err(format!("<{name}> is not closed")),
            None if has_body => Ok(template),
            None => Err(format!("there is no <{body}>; name the input template first")),
        }
    }

    fn fields(&mut self, parent: Option<&String>) -> &mut Fields {
        let file = match parent.map(String::as_str) {
            Some("file_info") => self.file_infos.last_mut(),
            Some("file_ref") => self.file_refs.last_mut(),
            _ => None,
        };
        file.unwrap_or(&mut self.settings)
    }

    /// The logical name of each input, with its `<file_info>` if there is one. BOINC pairs them by
    /// their order, whatever their numbers.
    pub(super) fn inputs<'a>(&'a self) -> Result<Vec<(&'a str, Option<&'a Fields>)>, &'static str> {
        let input = |(index, reference): (usize, &'a Fields)| {
            let info = self.file_infos.get(index);
            match (value(reference, "open_name"), reference.contains_key("copy_file")) {
                (Some(name), _) => Ok((name, info)),
                (None, true) => {
                    let name = info.and_then(|it| value(it, "physical_name"));
                    Ok((name.ok_or(NAME_VARIES)?, info))
                }
                (None, false) => Err(NO_NAME),
            }
        };
        self.file_refs.iter().enumerate().map(input).collect()
    }

    /// The logical name of each output.
    pub(super) fn outputs(&self) -> Result<Vec<&str>, &'static str> {
        self.file_refs.iter().map(|it| value(it, "open_name").ok_or(NO_NAME)).collect()
    }

    /// The logical names of the outputs that a unit need not write.
    pub(super) fn optional_outputs(&self) -> Vec<&str> {
        let is_optional = |it: &&Fields| it.get("optional").is_some_and(|flag| flag != "0");
        self.file_refs.iter().filter(is_optional).filter_map(|it| value(it, "open_name")).collect()
    }

    /// Whether the inputs' numbers pair them differently than their order does.
    pub(super) fn has_misleading_numbers(&self) -> bool {
        self.file_refs.iter().zip(&self.file_infos).any(|(reference, info)| {
            let numbers = value(reference, "file_number").zip(value(info, "number"));
            numbers.is_some_and(|(wanted, found)| wanted != found)
        })
    }
}

fn value<'a>(fields: &'a Fields, name: &str) -> Option<&'a str> {
    fields.get(name).map(String::as_str).filter(|it| !it.is_empty())
}

fn text_of(content: &str) -> String {
    let content = content.trim();
    match content.strip_prefix("<![CDATA[").and_then(|it| it.strip_suffix("]]>")) {
        Some(literal) => literal.to_owned(),
        None => unescape(content).map_or_else(|_bare| content.to_owned(), String::from),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn template_needs_no_root_and_no_escapes() {
        let text = "<file_info><name><OUTFILE_1/></name><optional/></file_info><!-- <a> -->
            <file_info><name><OUTFILE_0/></name></file_info>
            <result><file_ref><file_name><OUTFILE_0/></file_name>
            <open_name> a&amp;b </open_name></file_ref><note>c & d</note></result>";
        let template = Template::parse(text, "result").unwrap();
        assert_eq!(template.outputs().unwrap(), ["a&b"]);
        assert_eq!(template.settings, [("note".to_owned(), "c & d".to_owned())].into());
    }

    #[test]
    fn inputs_are_paired_by_order_and_a_copy_needs_no_logical_name() {
        let info = |name| {
            format!(
                "<file_info><number>0</number><physical_name>{name}</physical_name></file_info>"
            )
        };
        let references = "<file_ref><file_number>0</file_number><copy_file/></file_ref>
            <file_ref><file_number>0</file_number><open_name>second</open_name></file_ref>";
        let text = format!("{}{}<workunit>{references}</workunit>", info("a"), info("b"));
        let template = Template::parse(&text, "workunit").unwrap();
        let infos = &template.file_infos;
        assert_eq!(template.inputs().unwrap(), [("a", infos.first()), ("second", infos.last())]);
        assert!(!template.has_misleading_numbers());
        let swapped = text.replacen("<file_number>0", "<file_number>1", 1);
        assert!(Template::parse(&swapped, "workunit").unwrap().has_misleading_numbers());
    }

    #[test]
    fn errors_name_their_cause() {
        for (text, expected) in [
            ("<workunit>\n<min_quorum>2</workunit>", "line "),
            ("<workunit><file_ref>", "<file_ref> is not closed"),
            ("<result></result>", "there is no <workunit>"),
        ] {
            let error = Template::parse(text, "workunit").unwrap_err();
            assert!(error.starts_with(expected), "{error}");
        }
    }
}
