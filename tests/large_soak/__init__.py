"""./tinykv soak --large: loads gigabytes into a default cluster, and compares it with a model.

This is a second load for tinykv.soak, which runs and watches the servers, and prints the report.

shapes, schedule           what the seed determines: keys and values; the order of writes and faults
model, changes, placement  the checks of scans, of change streams, and of regions and stores
cluster, commands, tasks   the servers, tinykv-ctl, and the threads that run it
clients, stream, backups   what runs at the same time
run                        the whole run, and its verdicts
"""
