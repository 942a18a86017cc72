# The settings of Zensical for `./tinykv book`, which appends the menu of /mkdocs.yml.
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
