class Context {
    Node node;
}

class Order extends DurableEntity<Order, Order.State> {
    record State(boolean isOpen, Instant until) {}

    record Expire() implements Request<Order, Void> {}

    Order() {
        super(new State(false, Instant.EPOCH));
    }
}

class Warehouse {
    static boolean hasStock(String item) {
        return true;
    }
}

class Cart extends DurableEntity<Cart, Long> {
    record Reprice() implements Request<Cart, Void> {}

    Cart() {
        super(0L);
    }
}

class Report extends Workflow<Report, Report.Plan> {
    record Plan(LocalDate night) {}
}
