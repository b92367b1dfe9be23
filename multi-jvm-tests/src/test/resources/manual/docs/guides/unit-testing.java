abstract class Context {
    Mailer mailer;
}

interface Mailer {
    CompletionStage<Void> send(String key, Cart.ItemAdded event);

    List<String> sent();
}

class Cart extends EventSourcedEntity<Cart, Long, Cart.ItemAdded> {
    record AddItem(String item, long cents) implements Request<Cart, Long> {}

    record GetTotal() implements Request<Cart, Long> {}

    record ItemAdded(String item, long cents) {}

    Cart() {
        super(0L);
    }

    @Override
    protected Long apply(Long total, ItemAdded event) {
        return total + event.cents();
    }
}

class Purse extends EventSourcedEntity<Purse, Long, Purse.Added> {
    record FirstAdded(long euros) {}

    record Added(long cents) {}

    Purse() {
        super(0L);
    }

    @Override
    protected Long apply(Long cents, Added event) {
        return cents + event.cents();
    }
}

class Transfer extends Workflow<Transfer, Transfer.Plan> {
    record Plan(String from, String to, long cents) {}
}
