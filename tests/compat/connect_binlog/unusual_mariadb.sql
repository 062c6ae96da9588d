-- The unique index on a text has a hidden hash column, and the ALTER is logged twice.
create table own (id int primary key, body text, packed int, unique (body));
set binlog_alter_two_phase = on;
alter table own add extra int default 5, algorithm = copy;
set statement max_statement_time = 100 for alter table own drop packed;
insert into own (id, body) values (1, 'x');
-- expect own "after":{"id":1,"body":"x","extra":5}
-- expect own "query":"insert into own (id, body) values (1, 'x')"
