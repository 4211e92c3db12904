//! Reads the machine's state. A function returns `None` if the system does not provide the value.

use std::ptr::{null, null_mut};
use std::sync::LazyLock;
use std::time::Duration;

use windows_sys::Win32::Foundation::{FILETIME, RECT};
use windows_sys::Win32::Graphics::Gdi::{
    GetMonitorInfoW, MONITOR_DEFAULTTONEAREST, MONITORINFO, MonitorFromWindow,
};
use windows_sys::Win32::Networking::WinSock::{
    NL_NETWORK_CONNECTIVITY_HINT, NetworkConnectivityCostHintUnknown,
    NetworkConnectivityCostHintUnrestricted,
};
use windows_sys::Win32::System::LibraryLoader::{
    GetProcAddress, LOAD_LIBRARY_SEARCH_SYSTEM32, LoadLibraryExW,
};
use windows_sys::Win32::System::Power::{
    CallNtPowerInformation, ES_DISPLAY_REQUIRED, GetSystemPowerStatus, SYSTEM_POWER_STATUS,
    SystemExecutionState,
};
use windows_sys::Win32::System::RemoteDesktop::{
    ProcessIdToSessionId, WTS_CURRENT_SERVER_HANDLE, WTSActive, WTSEnumerateSessionsW,
    WTSFreeMemory,
};
use windows_sys::Win32::System::SystemInformation::{GetTickCount, GetTickCount64};
use windows_sys::Win32::System::Threading::GetSystemTimes;
use windows_sys::Win32::UI::Input::KeyboardAndMouse::{GetLastInputInfo, LASTINPUTINFO};
use windows_sys::Win32::UI::Shell::{
    QUNS_BUSY, QUNS_PRESENTATION_MODE, QUNS_RUNNING_D3D_FULL_SCREEN, SHQueryUserNotificationState,
};
use windows_sys::Win32::UI::WindowsAndMessaging::{
    GWL_STYLE, GetForegroundWindow, GetShellWindow, GetWindowLongW, GetWindowRect,
    GetWindowThreadProcessId, WS_CAPTION,
};
use windows_sys::core::{s, w};

use super::{duration, size};

/// Time since boot, sleep included.
#[must_use]
pub fn uptime() -> Duration {
    Duration::from_millis(unsafe { GetTickCount64() })
}

/// Time since the last input in this process's session.
#[must_use]
pub fn idle_time() -> Option<Duration> {
    let mut input = LASTINPUTINFO { cbSize: size::<LASTINPUTINFO>(), dwTime: 0 };
    let succeeded = unsafe { GetLastInputInfo(&raw mut input) } != 0;
    // The counter wraps after 49 days, and the input timestamp may be slightly ahead of it.
    let idle_ms = unsafe { GetTickCount() }.wrapping_sub(input.dwTime);
    let idle_ms = if idle_ms > u32::MAX - 60_000 { 0 } else { idle_ms };
    succeeded.then(|| Duration::from_millis(idle_ms.into()))
}

/// Whether a full-screen program or a presentation is running in this session.
#[must_use]
pub fn is_full_screen() -> Option<bool> {
    let mut state = 0;
    let succeeded = unsafe { SHQueryUserNotificationState(&raw mut state) } >= 0;
    // An invisible overlay, such as a graphics driver's, can cause `QUNS_BUSY` permanently.
    let is_window = state == QUNS_BUSY && foreground_covers_monitor();
    succeeded.then_some(
        is_window || [QUNS_RUNNING_D3D_FULL_SCREEN, QUNS_PRESENTATION_MODE].contains(&state),
    )
}

/// Whether the foreground window fills its monitor, has no title bar, and is not the desktop.
fn foreground_covers_monitor() -> bool {
    let mut monitor = MONITORINFO { cbSize: size::<MONITORINFO>(), ..Default::default() };
    let (mut frame, mut owner, mut shell) = (RECT::default(), 0, 0);
    let is_candidate = unsafe {
        let window = GetForegroundWindow();
        GetWindowThreadProcessId(window, &raw mut owner);
        GetWindowThreadProcessId(GetShellWindow(), &raw mut shell);
        owner != shell
            && GetWindowLongW(window, GWL_STYLE).cast_unsigned() & WS_CAPTION != WS_CAPTION
            && GetWindowRect(window, &raw mut frame) != 0
            && GetMonitorInfoW(
                MonitorFromWindow(window, MONITOR_DEFAULTTONEAREST),
                &raw mut monitor,
            ) != 0
    };
    let screen = monitor.rcMonitor;
    is_candidate
        && (frame.left <= screen.left && frame.top <= screen.top)
        && (frame.right >= screen.right && frame.bottom >= screen.bottom)
}

/// Whether any program keeps the display on, as video players and video calls do.
#[must_use]
pub fn is_display_required() -> Option<bool> {
    let mut state = 0_u32;
    let buffer = (&raw mut state).cast();
    let status =
        unsafe { CallNtPowerInformation(SystemExecutionState, null(), 0, buffer, size::<u32>()) };
    (status == 0).then_some(state & ES_DISPLAY_REQUIRED != 0)
}

/// This process's logon session.
#[must_use]
pub fn own_session() -> Option<u32> {
    let mut session = 0;
    (unsafe { ProcessIdToSessionId(std::process::id(), &raw mut session) } != 0).then_some(session)
}

/// The sessions in which a user is logged in and connected, locally or remotely.
#[must_use]
pub fn active_sessions() -> Option<Vec<u32>> {
    let (mut list, mut count) = (null_mut(), 0);
    let server = WTS_CURRENT_SERVER_HANDLE;
    let succeeded = unsafe { WTSEnumerateSessionsW(server, 0, 1, &raw mut list, &raw mut count) };
    if succeeded == 0 || list.is_null() {
        return None;
    }
    // SAFETY: the call returned `count` entries, which stay until they are freed below.
    let sessions = unsafe { std::slice::from_raw_parts(list, count as usize) };
    // Session 0 holds the services.
    let active = sessions.iter().filter(|s| s.State == WTSActive && s.SessionId != 0);
    let active = active.map(|session| session.SessionId).collect();
    unsafe { WTSFreeMemory(list.cast()) };
    Some(active)
}

/// Whether the machine runs on its battery, and the charge in percent.
#[must_use]
pub fn battery() -> (Option<bool>, Option<u8>) {
    const NO_BATTERY: u8 = 128;
    let mut status = SYSTEM_POWER_STATUS::default();
    if unsafe { GetSystemPowerStatus(&raw mut status) } == 0 {
        return (None, None);
    }
    if status.BatteryFlag == NO_BATTERY {
        return (Some(false), None);
    }
    // 255 means unknown in both fields.
    let is_on_battery = (status.ACLineStatus <= 1).then_some(status.ACLineStatus == 0);
    (is_on_battery, Some(status.BatteryLifePercent).filter(|percent| *percent <= 100))
}

/// Whether the connection is metered or roaming. It needs Windows 10 version 2004.
#[must_use]
pub fn is_metered() -> Option<bool> {
    type GetHint = unsafe extern "system" fn(*mut NL_NETWORK_CONNECTIVITY_HINT) -> u32;
    // A static import would keep the program from starting on older systems.
    static GET_HINT: LazyLock<Option<GetHint>> = LazyLock::new(|| unsafe {
        let library = LoadLibraryExW(w!("iphlpapi.dll"), null_mut(), LOAD_LIBRARY_SEARCH_SYSTEM32);
        let function = GetProcAddress(library, s!("GetNetworkConnectivityHint"))?;
        // SAFETY: this is the function's documented signature, and the library stays loaded.
        Some(std::mem::transmute::<unsafe extern "system" fn() -> isize, GetHint>(function))
    });
    let mut hint = NL_NETWORK_CONNECTIVITY_HINT::default();
    let succeeded = unsafe { (*GET_HINT)?(&raw mut hint) } == 0
        && hint.ConnectivityCost != NetworkConnectivityCostHintUnknown;
    let is_unmetered = hint.ConnectivityCost == NetworkConnectivityCostHintUnrestricted;
    succeeded.then_some(!is_unmetered || hint.Roaming != 0 || hint.OverDataLimit != 0)
}

/// Total busy time of all cores since boot.
#[must_use]
pub fn busy_time() -> Option<Duration> {
    let [mut idle, mut kernel, mut user] = [FILETIME::default(); 3];
    let succeeded = unsafe { GetSystemTimes(&raw mut idle, &raw mut kernel, &raw mut user) } != 0;
    // Kernel time includes idle time.
    succeeded.then(|| (duration(kernel) + duration(user)).saturating_sub(duration(idle)))
}
