dohle_module(NAME replication DEPS base runtime protocol records transport storage metadata)
