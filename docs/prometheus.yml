# A configuration of Prometheus for the cluster of `./tinykv up` or of the compose file. For another cluster, list the
# status addresses of its servers. Keep the job names, because the alert rules and the Grafana dashboard use them.
# Prometheus needs credentials, or an account that the servers admit; see docs/operate/security.md.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files: [prometheus-alerts.yml]

scrape_configs:
  - job_name: tinykv-scheduler
    static_configs:
      - targets: ["127.0.0.1:2381"]
  - job_name: tinykv-store
    static_configs:
      - targets: ["127.0.0.1:20181", "127.0.0.1:20182", "127.0.0.1:20183"]
