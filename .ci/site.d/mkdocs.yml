# The pages stay where they are in the repository. hooks.py adds those that the navigation lists.
site_name: StoreCluster
docs_dir: assets
hooks: [hooks.py]

theme:
  name: material
  font: false
  logo: logo.svg
  favicon: logo.svg
  features:
    - content.code.copy
    - navigation.footer
    - navigation.tabs
    - navigation.sections
    - search.highlight
extra_css: [site.css]
extra:
  # The logo would link to the site's directory, which a browser lists if the site is opened as files.
  homepage: index.html
  # Without a local copy, the offline plugin loads this script from a CDN.
  polyfills: [iframe-worker/shim.js]

plugins: [search, offline]

markdown_extensions:
  - pymdownx.highlight: { pygments_lang_class: true }
  - pymdownx.superfences
  - sane_lists
  - toc: { permalink: true, toc_depth: 3 }

validation:
  absolute_links: warn
  anchors: warn
  omitted_files: warn
  unrecognized_links: warn

nav:
  - Start here:
      - Overview: README.md
      - 1. Concepts:
          - Store concepts: store/docs/concepts.md
          - Operator concepts: operator/docs/concepts.md
      - 2. Guarantees:
          - Consistency and recovery: store/docs/guarantees.md
      - 3. Quick start:
          - Start on Kubernetes: operator/docs/quick-start.md
          - Start on a server: store/docs/quick-start.md
      - 4. Shadow your etcd:
          - Shadow on kubeadm or any host: store/docs/shadow.md
          - Shadow with Helm: operator/docs/shadow.md
      - 5. Production:
          - Production on Kubernetes: operator/docs/production.md
          - Corporate environments: operator/docs/corporate-environments.md
          - Production on servers: store/docs/production.md
      - 6. Backup and restore:
          - Backups on Kubernetes: operator/docs/backup-and-restore.md
          - Backups on servers: store/docs/backup-and-restore.md
          - Manage backups: store/docs/manage-backups.md
          - Backup targets: store/docs/backup-targets.md
      - 7. Upgrades:
          - Upgrades on Kubernetes: operator/docs/upgrades.md
          - Upgrades on servers: store/docs/upgrades.md
  - Install and migrate:
      - On Kubernetes:
          - Install the operator: operator/docs/installation.md
          - Connect clients: operator/docs/connecting.md
          - Use the Helm chart: charts/store-cluster/README.md
          - Migrate from etcd: operator/docs/migration.md
      - On servers:
          - Install the store: store/docs/installation.md
          - Migrate from etcd: store/docs/migration.md
      - As the datastore of Kubernetes:
          - Run kubeadm: store/docs/kubeadm.md
          - Back up kubeadm: store/docs/kubeadm-backups.md
          - Talos, RKE2, k3s and k0s: store/docs/distributions.md
  - Operate:
      - On Kubernetes:
          - Secure: operator/docs/security.md
          - Monitor: operator/docs/monitoring.md
          - Maintain nodes: operator/docs/node-maintenance.md
          - Troubleshoot: operator/docs/troubleshooting.md
          - Respond to alerts: operator/docs/runbooks.md
      - On servers:
          - Secure: store/docs/security.md
          - Monitor: store/docs/monitoring.md
          - Troubleshoot: store/docs/troubleshooting.md
  - Recover:
      - Undo a change:
          - Kubernetes objects: store/docs/kubernetes-undo.md
          - Keys and the web console: store/docs/history.md
      - On Kubernetes:
          - Disaster recovery: operator/docs/disaster-recovery.md
          - Standby site: operator/docs/standby.md
      - On servers:
          - Disaster recovery: store/docs/disaster-recovery.md
          - Standby site: store/docs/standby.md
  - Host tenants:
      - On Kubernetes:
          - Create and move tenants: operator/docs/tenants.md
          - Host control planes: operator/docs/hosting-control-planes.md
      - On servers:
          - Manage tenants: store/docs/tenants.md
  - Reference:
      - Store:
          - Differences from etcd: store/docs/compatibility.md
          - Limits: store/docs/limits.md
          - Flags, commands and metrics: store/docs/reference.md
      - Operator:
          - Resources, flags and metrics: operator/docs/reference.md
          - Chart values: charts/store-operator/README.md
          - kubectl plugin: operator/docs/kubectl-plugin.md
      - Project:
          - Release notes: CHANGELOG.md
          - Benchmarks: store/docs/benchmarks.md
          - Threat model: operator/docs/threat-model.md
          - Security policy: SECURITY.md
