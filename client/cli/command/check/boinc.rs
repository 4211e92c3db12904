//! The files with which a native BOINC application takes `check` for BOINC's client. Otherwise it
//! runs standalone, and often prints more than on the grid.

use std::process;

use manyhands_worker::sandbox::Unit;

const INIT_DATA: &str = "init_data.xml";
const ROOT: &str = "<app_init_data>";

/// The client's shared memory has eight messages of 1 KiB.
const SHARED_MEMORY_BYTES: usize = 8 << 10;

/// The name and content of each file.
pub(super) fn client_files(unit: &Unit) -> [(&'static str, Vec<u8>); 2] {
    let own = unit.inputs.iter().find(|input| input.path() == INIT_DATA);
    let own = own.map(|input| String::from_utf8_lossy(input.bytes())).unwrap_or_default();
    let own = own.split_once(ROOT).and_then(|(_, rest)| rest.rsplit_once("</app_init_data>"));
    let variables = unit.environment().into_iter().flat_map(|environment| &environment.env);
    let names = variables.filter_map(|variable| variable.strip_prefix("BOINC_WU_NAME="));
    let names = names.map(|name| format!("<wu_name>{}</wu_name>", quick_xml::escape::escape(name)));
    // The last element of a name counts. The key -1 selects the file as shared memory.
    let text = format!(
        "{ROOT}<ncpus>1</ncpus><fraction_done_end>1</fraction_done_end>{}{}\
         <shm_key>-1</shm_key><client_pid>{}</client_pid></app_init_data>\n",
        own.unwrap_or_default().0,
        names.collect::<String>(),
        process::id()
    );
    [(INIT_DATA, text.into_bytes()), ("boinc_mmap_file", vec![0; SHARED_MEMORY_BYTES])]
}
