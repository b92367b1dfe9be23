abstract class Context {
    ApplicationKit app;

    abstract Node.Builder shop(FakePayments payments);
}

class Transfer extends Workflow<Transfer, Transfer.Plan> {
    record Plan(String from, String to, long cents) {}
}

class Checkout extends Workflow<Checkout, Long> {}

class FakePayments {
    void useClock(Supplier<Instant> clock) {}

    List<Long> charges() {
        return List.of();
    }
}
