interface AccountCommand {}

abstract class Context {
    org.apache.pekko.cluster.sharding.typed.javadsl.Entity<
                    AccountCommand, org.apache.pekko.cluster.sharding.typed.ShardingEnvelope<AccountCommand>>
            accounts;
}
