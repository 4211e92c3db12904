# Scrapes a coordinator that has `monitor = "127.0.0.1:7656"` in its settings.
rule_files: [alerts.yml]
scrape_configs:
  - job_name: manyhands
    static_configs:
      - targets: ["127.0.0.1:7656"]
