class Cart extends Entity<Cart> {}

class Purse extends EventSourcedEntity<Purse, Long, Purse.Event> {
    interface Event {}

    Purse() {
        super(0L);
    }

    @Override
    protected Long apply(Long cents, Event event) {
        return cents;
    }
}

class Shop extends Entity<Shop> {}
