//! Drives a real browser through the DevTools protocol: zero-terminated JSON over two pipes.

use std::io::{BufRead as _, BufReader, Write as _};
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdin, Command, Stdio};
use std::sync::mpsc::{Receiver, channel};
use std::{fs, thread};

use serde_json::{Value, json};
use tempfile::TempDir;

use crate::process::TIMEOUT;

/// The executable names of Chromium.
const NAMES: [&str; 3] = ["chromium", "chromium-browser", "google-chrome"];

/// JavaScript helpers that are available in evaluated expressions.
const JS_HELPERS: &str = "const find = (at) => document.querySelector(at);\
                     const text = (at) => find(at)?.textContent ?? '';";

/// A browser with one page, killed on drop. Elements are identified by CSS selectors.
pub struct Browser {
    child: Child,
    stdin: ChildStdin,
    messages: Receiver<Value>,
    session: Option<String>,
    last_id: u64,
    errors: Vec<String>,
    _profile: TempDir,
}

impl Browser {
    /// Starts a headless browser, or returns an error if none is installed.
    pub fn start() -> Result<Self, String> {
        let path = std::env::var_os("PATH").unwrap_or_default();
        let is_installed =
            |name: &&&str| std::env::split_paths(&path).any(|dir| dir.join(name).exists());
        let Some(name) = NAMES.iter().find(is_installed) else {
            return Err("Chromium is not installed (Debian: apt-get install chromium)".to_owned());
        };
        let profile = tempfile::tempdir().expect("a folder");
        let data = format!("--user-data-dir={}", profile.path().display());
        // The protocol uses file descriptors 3 and 4.
        let mut child = Command::new("sh")
            .args(["-c", r#"exec "$0" "$@" 3<&0 4>&1 </dev/null >/dev/null 2>&1"#])
            .arg(name)
            .args(["--headless=new", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage"])
            .args(["--no-first-run", "--hide-scrollbars", "--remote-debugging-pipe", &data])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .expect("a shell");
        let (stdin, out) =
            (child.stdin.take().expect("a pipe"), child.stdout.take().expect("a pipe"));
        let (sender, messages) = channel();
        let reader = thread::Builder::new().name("browser".into());
        reader
            .spawn(move || {
                for message in BufReader::new(out).split(0).map_while(Result::ok) {
                    let message = serde_json::from_slice(&message).expect("JSON");
                    if sender.send(message).is_err() {
                        return;
                    }
                }
            })
            .expect("a thread starts");
        let (session, errors) = (None, Vec::new());
        let mut browser =
            Self { child, stdin, messages, session, last_id: 0, errors, _profile: profile };
        let target = browser.call("Target.createTarget", &json!({ "url": "about:blank" }));
        let attach = json!({ "targetId": target["targetId"], "flatten": true });
        let attached = browser.call("Target.attachToTarget", &attach);
        browser.session = attached["sessionId"].as_str().map(str::to_owned);
        for domain in ["Page.enable", "Runtime.enable", "Log.enable"] {
            browser.call(domain, &json!({}));
        }
        Ok(browser)
    }

    /// Sends a command, asserts that it succeeded, and returns its result.
    fn call(&mut self, method: &str, params: &Value) -> Value {
        let response = self.send(method, params);
        assert!(response["error"].is_null(), "{method}: {response}");
        response["result"].clone()
    }

    /// Sends a command, and returns the full response.
    fn send(&mut self, method: &str, params: &Value) -> Value {
        self.last_id += 1;
        let mut message = json!({ "id": self.last_id, "method": method, "params": params });
        if let Some(session) = &self.session {
            message["sessionId"] = json!(session);
        }
        self.stdin.write_all(message.to_string().as_bytes()).expect("the browser listens");
        self.stdin.write_all(&[0]).expect("the browser listens");
        loop {
            let response = self.messages.recv_timeout(TIMEOUT).expect("the browser answers");
            if response["id"] == self.last_id {
                return response;
            }
            self.record_event(&response);
        }
    }

    /// Records uncaught exceptions and errors in the browser's log.
    fn record_event(&mut self, event: &Value) {
        let is_complaint = event["method"] == "Runtime.exceptionThrown"
            || (event["method"] == "Log.entryAdded"
                && event["params"]["entry"]["level"] == "error");
        // Tests submit invalid values on purpose, so status 422 is expected.
        let is_expected = event.to_string().contains("status of 422");
        if is_complaint && !is_expected {
            self.errors.push(event.to_string());
        }
    }

    pub fn errors(&self) -> Vec<String> {
        self.errors.clone()
    }

    pub fn open(&mut self, url: &str) {
        self.call("Page.navigate", &json!({ "url": url }));
    }

    /// Opens a page, and waits until it has loaded.
    pub fn visit(&mut self, url: &str) {
        self.navigate_by(|browser| browser.open(url));
    }

    /// Presses Enter on a link or button, and waits until the next page has loaded.
    pub fn follow(&mut self, css: &str) {
        self.navigate_by(|browser| browser.press(css));
    }

    fn navigate_by(&mut self, navigate: impl FnOnce(&mut Self)) {
        self.wait_for("window.isLeft = true");
        navigate(self);
        self.wait_for("!window.isLeft && document.readyState === 'complete'");
    }

    /// Presses Enter on an element.
    pub fn press(&mut self, css: &str) {
        self.wait_for(&format!("find({css:?})?.focus(); document.activeElement === find({css:?})"));
        let enter =
            json!({ "type": "keyDown", "key": "Enter", "text": "\r", "windowsVirtualKeyCode": 13 });
        self.send("Input.dispatchKeyEvent", &enter);
    }

    /// Selects files in a file input.
    pub fn attach(&mut self, css: &str, files: &[PathBuf]) {
        let field = self.call(
            "Runtime.evaluate",
            &json!({ "expression": format!("document.querySelector({css:?})") }),
        );
        self.call(
            "DOM.setFileInputFiles",
            &json!({ "objectId": field["result"]["objectId"], "files": files }),
        );
    }

    /// Sets the download folder.
    pub fn set_download_folder(&mut self, folder: &Path) {
        self.call(
            "Browser.setDownloadBehavior",
            &json!({ "behavior": "allow", "downloadPath": folder }),
        );
    }

    /// Evaluates an expression. Returns null while the page is navigating.
    pub fn value(&mut self, expression: &str) -> Value {
        let expression = format!("{{ {JS_HELPERS} {expression} }}");
        let params = json!({ "expression": expression, "returnByValue": true });
        let response = self.send("Runtime.evaluate", &params);
        // Code -32000 means that the command was valid, but its page is gone.
        assert!(
            response["error"].is_null() || response["error"]["code"] == -32_000,
            "{expression}: {response}"
        );
        response["result"]["result"]["value"].clone()
    }

    /// Waits until an expression is true.
    pub fn wait_for(&mut self, expression: &str) {
        let deadline = std::time::Instant::now() + TIMEOUT;
        while self.value(expression) != json!(true) {
            let page_text = "document.body?.innerText";
            assert!(
                std::time::Instant::now() < deadline,
                "{expression} did not become true:\n{}",
                self.value(page_text)
            );
            thread::sleep(std::time::Duration::from_millis(50));
        }
    }

    /// Clicks as a mouse would, in the middle of an element.
    pub fn click(&mut self, css: &str) {
        self.wait_for(&format!("find({css:?}) !== null"));
        let centre = self.value(&format!(
            "find({css:?}).scrollIntoView({{ block: 'center' }});\
             const box = find({css:?}).getBoundingClientRect();\
             [box.x + box.width / 2, box.y + box.height / 2]"
        ));
        for kind in ["mousePressed", "mouseReleased"] {
            let (x, y) = (&centre[0], &centre[1]);
            let params = json!({ "type": kind, "x": x, "y": y, "button": "left", "clickCount": 1 });
            self.call("Input.dispatchMouseEvent", &params);
        }
    }

    /// Replaces the text of an input field, as if typed.
    pub fn write(&mut self, css: &str, text: &str) {
        self.wait_for(&format!("find({css:?}) !== null"));
        self.value(&format!("find({css:?}).focus(); find({css:?}).select()"));
        self.call("Input.insertText", &json!({ "text": text }));
    }

    /// Selects an option of a `<select>` element.
    pub fn choose(&mut self, css: &str, value: &str) {
        self.wait_for(&format!("find({css:?}) !== null"));
        self.value(&format!("find({css:?}).value = {value:?}"));
        self.wait_for(&format!("find({css:?}).value === {value:?}"));
    }

    /// Saves a PNG screenshot of the full page, at this width and colour scheme.
    pub fn screenshot(&mut self, width: u32, scheme: &str, path: &Path) {
        let scheme = json!({ "features": [{ "name": "prefers-color-scheme", "value": scheme }] });
        self.call("Emulation.setEmulatedMedia", &scheme);
        let size = |height: &Value| {
            json!({
                "width": width, "height": height, "deviceScaleFactor": 1, "mobile": false
            })
        };
        self.call("Emulation.setDeviceMetricsOverride", &size(&json!(800)));
        let height = self.value("document.documentElement.scrollHeight");
        self.call("Emulation.setDeviceMetricsOverride", &size(&height));
        // The charts are redrawn with the next snapshot.
        let drawn = "(() => { const svg = find('#hours'); \
            return svg.getAttribute('viewBox')?.split(' ')[2] === String(svg.clientWidth); })()";
        self.wait_for(drawn);
        let picture = self.call("Page.captureScreenshot", &json!({ "format": "png" }));
        fs::write(path, decode_base64(picture["data"].as_str().expect("a picture")))
            .expect("the screenshot is written");
    }
}

impl Drop for Browser {
    fn drop(&mut self) {
        drop(self.child.kill());
        drop(self.child.wait());
    }
}

/// Decodes base64.
fn decode_base64(text: &str) -> Vec<u8> {
    const DIGITS: &str = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    let digits: Vec<u8> = text
        .bytes()
        .filter_map(|byte| DIGITS.bytes().position(|digit| digit == byte))
        .filter_map(|digit| u8::try_from(digit).ok())
        .collect();
    let quads = digits.chunks(4).flat_map(|quad| {
        let bits = quad.iter().fold(0_u32, |bits, digit| (bits << 6) | u32::from(*digit))
            << (6 * (4 - quad.len()));
        bits.to_be_bytes()[1..quad.len()].to_vec()
    });
    quads.collect()
}
