# Runs the command of a compiler. If its output is a precompiled header, first deletes the old one.
previous=
for word; do
  case "$previous $word" in "-o "*.gch) rm -f "$word" ;; esac
  previous=$word
done
exec "$@"
