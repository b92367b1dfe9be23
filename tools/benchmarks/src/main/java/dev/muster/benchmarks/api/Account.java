package dev.muster.benchmarks.api;

import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Request;

/** The entity behind every subject of the {@code api} case. */
public final class Account extends DurableEntity<Account, Long> {
    public record Deposit(long cents, String reference) implements Request<Account, Balance> {}

    public record GetBalance(String currency) implements Request<Account, Balance> {}

    public record Balance(long cents, String currency) {}

    public Account() {
        super(0L);
        on(Deposit.class, deposit -> save(state() + deposit.cents()).thenReply(cents -> new Balance(cents, "EUR")));
        on(GetBalance.class, query -> reply(new Balance(state(), query.currency())));
    }
}
