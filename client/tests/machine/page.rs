//! The worker's web page in a real browser: live status, commands and preferences.

use std::fs;

use crate::browser::Browser;
use crate::governed::{page, start, worker};
use crate::process::stdout;

pub(crate) fn page_updates_live_and_accepts_commands() -> Result<(), String> {
    let mut browser = Browser::start()?;
    let grid = start("");
    let page = page(&grid);
    browser.open(&page.url());
    browser.wait_for("text('#link') === 'connected'");
    browser.wait_for("text('#headline').startsWith('No work')");
    browser.click("#advanced > summary");
    browser.wait_for("text('#sentence') === 'computing up to 1 unit'");
    browser
        .wait_for("text('#sensors').includes('61.5 °C') && text('#sensors').includes('unknown')");
    fs::write(grid.path("sensors"), "idle = 600\ntemperature = 70\n").expect("a file");
    browser.wait_for("text('#sensors').includes('70 °C')");

    browser.click("[data-wish=pause]");
    browser.wait_for("text('#headline') === 'Paused: you paused the worker'");
    browser.wait_for("text('#sentence') === 'paused: you paused the worker'");
    browser.wait_for("find('[data-wish=pause]').hidden && !find('[data-wish=resume]').hidden");
    assert!(stdout(&worker(&grid, &["status"])).starts_with("paused: you paused the worker"));
    browser.click("[data-wish=resume]");
    browser.wait_for("text('#sentence') === 'computing up to 1 unit'");

    browser.write("[name='limits.idle.cpu']", "50");
    browser.click("#preferences [type=submit]");
    browser.wait_for("text('#saved').startsWith('Saved')");
    browser.wait_for("text('#sentence').includes('50 % of the time')");
    browser.write("[name='rules.heat']", "when temprature > 80 pause");
    browser.click("#preferences [type=submit]");
    browser.wait_for(
        "text('#form-error').includes('the rule `heat`: unknown condition `temprature`')",
    );
    browser.wait_for("find(\"[name='rules.heat']\").getAttribute('aria-invalid') === 'true'");
    browser.wait_for("document.activeElement.name === 'rules.heat'");

    browser.click("#preferences [type=reset]");
    browser.wait_for("text('#form-error') === '' && find('[aria-invalid]') === null");

    edit_restart_preferences(&mut browser);
    let settings = fs::read_to_string(grid.path("ada.toml")).expect("the settings");
    assert!(settings.contains("slots = 2\n") && settings.contains("mode = \"full\""), "{settings}");

    assert_eq!(browser.errors(), Vec::<String>::new(), "no error, nothing blocked");
    let wrong = page.url().replace(&page.token, "wrong");
    browser.open(&wrong);
    browser.wait_for("document.body.textContent.includes('wrong address')");
    Ok(())
}

/// Sets valid and invalid values for preferences that take effect after a restart.
fn edit_restart_preferences(browser: &mut Browser) {
    browser.wait_for("text('#sharing').startsWith('Sharing with workers on the local network')");
    browser
        .wait_for("text(\"[id='note-slots']\") === \"Takes effect at the worker's next start.\"");
    browser.write("[name=slots]", "2");
    browser.choose("[name='peers.mode']", "full");
    browser.click("#preferences [type=submit]");
    browser.wait_for(
        "text('#saved') === \"Saved. The change takes effect at the worker's next start.\"",
    );
    browser.wait_for("text(\"[id='note-slots']\").endsWith('until then: 1.')");
    browser.wait_for("text(\"[id='note-peers.mode']\").endsWith('until then: lan.')");
    browser.wait_for("find(\"[name='peers.mode']\").value === 'full'");
    browser.wait_for("text('#sharing').startsWith('Sharing with workers on the local network')");

    browser.write("[name='page.listen']", "0.0.0.0:7655");
    browser.click("#preferences [type=submit]");
    browser.wait_for("text('#form-error').startsWith('page.listen: must be a loopback address')");
    browser.wait_for("document.activeElement.name === 'page.listen'");
    browser.wait_for("find('.field:has([aria-invalid]) #form-error') !== null");
    let described = "document.activeElement.getAttribute('aria-describedby')";
    browser.wait_for(&format!("{described} === 'form-error note-page.listen'"));
    browser.click("#preferences [type=reset]");
    browser.wait_for("find(\"[name='page.listen']\").value === ''");
    browser.wait_for(
        "find(\"[name='page.listen']\").getAttribute('aria-describedby') === 'note-page.listen'",
    );
}
