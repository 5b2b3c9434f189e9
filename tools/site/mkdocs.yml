# tools/site/build adds the directories, the pages and the navigation.
site_name: Fairlead
site_description: The Raft consensus algorithm in C, as a library, a server for Redis clients, and lessons.
use_directory_urls: false # A page keeps the path of its document.
extra_css: [site.css]
extra:
  generator: false
theme:
  name: material
  custom_dir: theme
  font: false # The theme would load its fonts from another host.
  logo: lessons/web/icon.svg
  favicon: lessons/web/icon.svg
  features: [navigation.tabs, navigation.sections, search.highlight]
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      toggle: {icon: material/weather-night, name: Dark colours}
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      toggle: {icon: material/weather-sunny, name: Light colours}
plugins:
  - search:
      separator: '[\s,:;/=*@()\[\]"]+'
