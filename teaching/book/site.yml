# The settings of Zensical for `./tinykv book`.
site_name: TinyKV in C++
site_description: A distributed, transactional key-value store in four stages
use_directory_urls: false

theme:
  font: false  # Fonts would come from a network.
  favicon: assets/logo.svg
  logo: assets/logo.svg
  features:
    - content.code.copy
    - navigation.footer
    - navigation.top
    - search.highlight
    - toc.follow
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      toggle: {icon: lucide/moon, name: Use dark colours}
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      toggle: {icon: lucide/sun, name: Use light colours}

plugins:
  - search
  - offline

markdown_extensions:
  - tables
  - md_in_html
  - toc:
      permalink: true
  - pymdownx.highlight
  - pymdownx.superfences:
      custom_fences:
        # The theme would download Mermaid for the class "mermaid". drawings.js draws this one.
        - name: mermaid
          class: drawing
          format: !!python/name:pymdownx.superfences.fence_code_format

extra:
  polyfills: [assets/vendor/iframe-worker.js]
extra_css: [assets/site.css]
extra_javascript: [assets/drawings.js]

# The menu must be last, because `./tinykv book` appends the pages of the manual to it.
nav:
  - Introduction: index.md
  - Set-up: setup.md
  - Grading: grading.md
  - Coroutines and statuses: coroutines.md
  - "Stage 1: standalone":
      - Overview: stage1/index.md
      - The storage: stage1/storage.md
      - The raw API: stage1/raw.md
      - The whole server: stage1/whole.md
  - "Stage 2: Raft":
      - Overview: stage2/index.md
      - Raft in twenty minutes: stage2/tour.md
      - The log: stage2/log.md
      - Ready: stage2/ready.md
      - Elections: stage2/elections.md
      - Replication: stage2/replication.md
      - The whole group: stage2/whole.md
      - "C++: callbacks and ownership": stage2/callbacks.md
      - "C++: building messages": stage2/protobuf.md
      - A replicated store: stage2/store.md
      - When a client retries: stage2/retries.md
      - Log compaction and snapshots: stage2/snapshots.md
      - The playground: stage2/playground.md
      - Raft scripts: stage2/scripts.md
      - At the open level: stage2/open.md
  - "Stage 3: many regions":
      - Overview: stage3/index.md
      - Leaders and members: stage3/members.md
      - Splits and moves: stage3/regions.md
      - The scheduler: stage3/scheduler.md
      - Timestamps: stage3/timestamps.md
      - At the open level: stage3/open.md
  - "Stage 4: transactions":
      - Overview: stage4/index.md
      - Versions: stage4/versions.md
      - Two-phase commit: stage4/commits.md
      - Latches: stage4/latches.md
      - Locks of others: stage4/locks.md
      - The client: stage4/clients.md
      - SQL next to the data: stage4/sql.md
      - The finale: stage4/finale.md
      - At the open level: stage4/open.md
  - What we assumed, and what others choose: other-choices.md
  - The final project:
      - Overview: project/index.md
      - Writing a simulated test: project/testing.md
  - "Track: the storage engine":
      - Overview: engine/index.md
      - The memtable: engine/memtable.md
      - The log: engine/log.md
      - Tables: engine/tables.md
      - Iterators: engine/iterators.md
      - Recovery: engine/recovery.md
      - Compaction: engine/compaction.md
  - Extras:
      - Coming from the Go course: from-go.md
      - The open level: open.md
      - The cost ladder: cost.md
      - A term of 14 weeks: term.md
      - Running the servers of early stages: early-stages.md
      - Reading list: reading-list.md
  - 简体中文:
      - 项目简介: zh/about.md
      - 导言: zh/index.md
      - 环境搭建: zh/setup.md
      - 阶段 1：单机存储: zh/stage1/index.md
      - 阶段 2：Raft: zh/stage2/index.md
      - 二十分钟看懂 Raft: zh/stage2/tour.md
      - 阶段 3：多个 Region: zh/stage3/index.md
      - 阶段 4：事务: zh/stage4/index.md
      - 术语表: zh/glossary.md
