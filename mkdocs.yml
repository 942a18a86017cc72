# The menu of the course book. In a checkout of the course, `./tinykv book` builds a site from it that needs no network.
# A plainer site can also be built in a hand-out:
#
#   apt-get install --no-install-recommends mkdocs python3-pygments
#   mkdocs build --strict        # to build/book; or: mkdocs serve
#
# Nothing is downloaded to build it. A reader's browser fetches one thing, the program that makes drawings
# (docs/book/assets/mermaid.js); without a network a drawing is shown as the text it is made of.
site_name: TinyKV in C++
site_description: A distributed, transactional key-value store in four stages
docs_dir: docs/book
site_dir: build/book
use_directory_urls: false  # so that build/book/index.html also works as a file

theme:
  name: readthedocs
  highlightjs: false  # the theme would fetch it from a CDN; codehilite colours at build time
  navigation_depth: 3

nav:
  - Introduction: index.md
  - Set-up: setup.md
  - Grading: grading.md
  - Coroutines and statuses: coroutines.md
  - The open level: open.md
  - The cost ladder: cost.md
  - A term of 14 weeks: term.md
  - "Stage 1: standalone":
      - Overview: stage1/index.md
      - The storage: stage1/storage.md
      - The raw API: stage1/raw.md
      - The whole server: stage1/whole.md
  - "Stage 2: Raft":
      - Overview: stage2/index.md
      - The log: stage2/log.md
      - Ready: stage2/ready.md
      - Elections: stage2/elections.md
      - Replication: stage2/replication.md
      - The whole group: stage2/whole.md
      - A replicated store: stage2/store.md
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
      - Two phases: stage4/commits.md
      - Latches: stage4/latches.md
      - Locks of others: stage4/locks.md
      - The client: stage4/clients.md
      - SQL next to the data: stage4/sql.md
      - The finale: stage4/finale.md
      - At the open level: stage4/open.md
  - "Track: the storage engine":
      - Overview: engine/index.md
      - The memtable: engine/memtable.md
      - The log: engine/log.md
      - Tables: engine/tables.md
      - Iterators: engine/iterators.md
      - Recovery: engine/recovery.md
      - Compaction: engine/compaction.md

markdown_extensions:
  - fenced_code
  - tables
  - md_in_html  # Markdown within <details>
  - codehilite:
      guess_lang: false
  - toc:
      permalink: true

extra_css: [assets/book.css]
extra_javascript: [assets/mermaid.js]
