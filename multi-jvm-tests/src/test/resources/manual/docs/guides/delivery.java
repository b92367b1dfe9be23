class Context {
    EntityRef<Account> account;
}

class Wallet extends EventSourcedEntity<Wallet, Wallet.Balance, Record> {
    record Balance(long cents) {}

    record Pay(String shop, long cents) implements Request<Wallet, Long> {}

    record Refund(long cents) implements Request<Wallet, Void> {}

    record Open() implements Request<Wallet, Void> {}

    record Expire() implements Request<Wallet, Void> {}

    record Paid(long cents) {}

    record Returned(long cents) {}

    record Opened() {}

    record TopUp(String card, long cents) implements Request<Wallet, Void> {}

    record ToppedUp(long cents, String receipt) {}

    record Declined(String reason) {}

    interface Bank {
        CompletionStage<String> charge(String key, String card, long cents);
    }

    Bank bank;

    Wallet() {
        super(new Balance(0));
    }

    @Override
    protected Balance apply(Balance balance, Record event) {
        return balance;
    }
}

class Shop extends Entity<Shop> {
    record Credit(long cents) implements Request<Shop, Void> {}
}

class Auditor extends Entity<Auditor> {
    record Review(String wallet, long cents) implements Request<Auditor, Void> {}
}
