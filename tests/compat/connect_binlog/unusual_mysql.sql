-- A generated primary key, a functional index, and JSON with values of SQL types.
set sql_generate_invisible_primary_key = on, binlog_rows_query_log_events = on;
create table own (document json, point vector(2), number int, index ((number + 1)));
insert into own values (json_array(1.50, date '2020-02-29', time '-01:02:03.5', timestamp '2020-02-29 01:02:03', x'cafe'), string_to_vector('[1.5, -2]'), 1);
-- expect own {"my_row_id":1}
-- expect own "document":"[1.50,\"2020-02-29\",\"-01:02:03.500000\",\"2020-02-29 01:02:03.000000\",\"base64:type15:yv4=\"]","point":[1.5,-2.0],"number":1}
-- expect own "query":"insert into own values (json_array(
set gtid_next = 'automatic:tag';
insert into own (number) values (2);
-- expect own "number":2
