// Entities that the examples of every page can use. A page's own type of the same name takes precedence.

public class Counter extends EventSourcedEntity<Counter, Long, Counter.Added> {
    public record Add(long by) implements Request<Counter, Long> {}

    public record Get() implements Request<Counter, Long> {}

    public record Added(long by) {}

    public Counter() {
        super(0L);
    }

    @Override
    protected Long apply(Long total, Added event) {
        return total + event.by();
    }
}

public class Account extends DurableEntity<Account, Long> {
    public Account() {
        super(0L);
    }
}

public record Deposit(long cents) implements Request<Account, Long> {}

public record Withdraw(long cents) implements Request<Account, Long> {}

public record GetBalance() implements Request<Account, Long> {}
