abstract class Context {
    Node node;
}

class Lot extends EventSourcedEntity<Lot, Lot.State, Lot.Offer> {
    record State(String seller, long price, Instant ends, boolean isOpen) {}

    record Offer(String seller, long price) implements Request<Lot, Void> {}

    Lot() {
        super(new State("", 0, Instant.EPOCH, false));
        on(Offer.class, offer -> persist(offer).thenDone());
    }

    @Override
    protected State apply(State state, Offer offer) {
        return new State(offer.seller(), offer.price(), Instant.EPOCH, true);
    }
}

class Sale extends Workflow<Sale, Sale.Plan> {
    record Plan(String buyer) {}
}
