#!/bin/sh
# Loads the tables of the SQL benchmark in docs/use/sql.md into a running TinySQL, and runs one of its loads.
set -e
mysql -h 127.0.0.1 -P 4000 -u root test <<END
CREATE TABLE big (id BIGINT, g INT, v BIGINT, note VARCHAR(40));
CREATE TABLE sbtest1 (id INT PRIMARY KEY AUTO_INCREMENT, k INT, c CHAR(120), pad CHAR(60));
$(python3 -c "
for n in range(0, 10**6, 1000):
    rows = [(i, i % 100, i * 7919 % 1000003, f'note {i}') for i in range(n, n + 1000)]
    print('INSERT INTO big VALUES', str(rows)[1:-1], ';')
for n in range(20):
    print('INSERT INTO sbtest1 (k, c, pad) VALUES', str([(1, 'c' * 119, 'p' * 59)] * 500)[1:-1], ';')")
END
sysbench --mysql-host=127.0.0.1 --mysql-port=4000 --mysql-user=root --mysql-db=test \
  --db-ps-mode=disable --table-size=10000 --time=2 --threads=16 oltp_point_select run
