"""Steps that the tests with a replica share."""


def start_replica(start_mysql, release, primary, *options):
    replica = start_mysql(release, '--server-id=2', *options)
    replica.replicate_from(primary)
    return replica


def write_locally(replica):
    """MariaDB numbers these transactions in the primary's domain, so its sequence numbers go back afterwards."""
    replica.run('create database if not exists own; create table if not exists own.t (n int)')
    replica.run('insert into own.t values (1);' * 300)
