package dev.muster.sharding;

/** An order that defers replies until it is paid, and sends each payment to a ledger. Its state is the total paid. */
final class Order extends EventSourcedEntity<Order, Long, Order.Paid> {
    record Paid(long cents) {}

    record Pay(long cents) implements Request<Order, Long> {}

    /** Sends the payment to the ledger and then throws. */
    record PayBadly(long cents) implements Request<Order, Long> {}

    record AwaitPayment() implements Request<Order, Long> {}

    /** Blocks in its handler until the ledger replies, which a handler should not do. */
    record Impatient() implements Request<Order, String> {}

    record GiveUp(String why) implements Request<Order, Integer> {}

    private final Waiting<Long> waiting = new Waiting<>();

    Order() {
        super(0L);
        on(AwaitPayment.class, asked -> state() > 0 ? reply(state()) : replyLater(waiting));
        on(Pay.class, pay -> {
            entity(Ledger.class, "all").tell(new Ledger.Book(id(), pay.cents()));
            return persist(new Paid(pay.cents())).thenReply(sum -> {
                waiting.replyAll(sum);
                return sum;
            });
        });
        on(PayBadly.class, pay -> {
            waiting.replyAll(pay.cents());
            entity(Ledger.class, "all").tell(new Ledger.Book(id(), pay.cents()));
            throw new IllegalStateException("no change");
        });
        on(Impatient.class, asked -> reply(entity(Ledger.class, "impatient").await(new Ledger.Booked())));
        on(GiveUp.class, over -> {
            int size = waiting.size();
            waiting.rejectAll(over.why());
            return reply(size);
        });
    }

    @Override
    protected Long apply(Long sum, Paid event) {
        return sum + event.cents();
    }

    /** Collects the bookings that it receives. */
    static final class Ledger extends Entity<Ledger> {
        record Book(String order, long cents) implements Request<Ledger, Void> {}

        record Booked() implements Request<Ledger, String> {}

        private final StringBuilder booked = new StringBuilder();

        Ledger() {
            on(Book.class, book -> {
                booked.append(book.order()).append(':').append(book.cents()).append(' ');
                return done();
            });
            on(Booked.class, asked -> reply(booked.toString()));
        }
    }
}
