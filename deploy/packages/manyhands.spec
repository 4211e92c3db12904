# Packages the staged file tree `tree` for Fedora, openSUSE and their derivatives.
Name: manyhands
Version: %{version}
Release: %{revision}
Summary: Volunteer computing grid
License: MIT OR Apache-2.0
Recommends: ca-certificates

# The binary needs no post-processing, and old versions of rpm support this compression.
%global __os_install_post %{nil}
%global debug_package %{nil}
%global _build_id_links none
%global _binary_payload w%{level}.xzdio
%global use_source_date_epoch_as_buildtime 1
%global clamp_mtime_to_source_date_epoch 1
%global _buildhost localhost

%description
Scientists submit jobs, and the computers of volunteers and laboratories run
them while idle. Each program runs in a sandbox, and the results of several
machines are compared.

This package contains the worker, the client for submitting jobs, and the
coordinator. No service is started by installing it.

%install
cp -a %{tree}/. %{buildroot}

%files
%dir /etc/manyhands
%config(noreplace) /etc/manyhands/coordinator.toml
/usr/bin/manyhands
/usr/lib/systemd/system/manyhands-*.service
/usr/share/bash-completion/completions/manyhands
/usr/share/fish/vendor_completions.d/manyhands.fish
/usr/share/zsh/site-functions/_manyhands
%doc /usr/share/man/man1/manyhands*.1.gz
%doc /usr/share/doc/manyhands

# In these scripts, $1 is the number of versions that remain installed afterwards.
%post
if [ -d /run/systemd/system ]; then
    systemctl daemon-reload
    # Restart only running services: installing a package is not consent to compute.
    for unit in manyhands-coordinator.service manyhands-worker.service; do
        systemctl try-restart "$unit" || true
    done
fi

%preun
if [ "$1" -eq 0 ] && [ -d /run/systemd/system ]; then
    for unit in manyhands-coordinator.service manyhands-worker.service; do
        systemctl disable --now "$unit" || true
    done
fi

%postun
if [ -d /run/systemd/system ]; then systemctl daemon-reload; fi
