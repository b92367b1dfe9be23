package dev.muster.runtime.upgrade;

import static dev.muster.runtime.upgrade.StoreContent.ask;

import com.fasterxml.jackson.annotation.JsonIgnore;
import dev.muster.runtime.Node;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.WireBean;
import java.sql.Time;
import java.sql.Timestamp;
import java.time.Instant;
import java.util.Arrays;
import java.util.Date;
import java.util.List;
import java.util.stream.Stream;

/** A bean with notes, internal fields, dates and a marked null, in a state, a snapshot and events. Added by 439c92586. */
@SuppressWarnings({"SameNameButDifferent", "JavaUtilDate"}) // Each entity type has its own requests.
final class BeanNoteContent implements StoreContent {
    /** Three events, of which a snapshot covers the first two. */
    static final List<String> HOLDERS = List.of("Ann", "Bob", "Zoë");

    static final Instant ISSUED = Instant.parse("2020-02-03T04:05:06.789Z");
    static final Instant SCANNED = Instant.parse("2021-03-04T05:06:07.123456789Z");

    /** Differs between the writer and the reader, as a value from the clock would. */
    private static volatile String printer = "reader";

    @WireBean
    static final class Ticket {
        /** Keeps its initial value. */
        public String language = "en";

        /** Is set to null. */
        public String seat = "any";

        public Date issued;
        public java.sql.Date day;
        public Time doors;
        public Timestamp scanned;

        private String holder;

        /** The constructor reproduces it in the writer, so it is stored in a note. */
        @JsonIgnore
        private String printedBy = printer;

        /** Nothing reproduces it, so it is stored as a component. */
        @JsonIgnore
        private int punches;

        /** The setter reproduces it, and a stored hash code could be wrong, so its note is empty. */
        @JsonIgnore
        private int hash;

        public String getHolder() {
            return holder;
        }

        public void setHolder(String holder) {
            this.holder = holder;
            this.hash = holder.hashCode();
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Ticket ticket && fields().equals(ticket.fields());
        }

        @Override
        public int hashCode() {
            return hash;
        }

        List<Object> fields() {
            return Arrays.asList(holder, language, seat, printedBy, punches, hash, issued, day, doors, scanned);
        }
    }

    static final class Wallet extends DurableEntity<Wallet, Ticket> {
        record Put(String holder) implements Request<Wallet, Void> {}

        record Read() implements Request<Wallet, Ticket> {}

        Wallet() {
            super(ticketOf(""));
            on(Put.class, put -> save(ticketOf(put.holder())).thenDone());
            on(Read.class, read -> reply(state()));
        }
    }

    static final class Gate extends EventSourcedEntity<Gate, List<Ticket>, Ticket> {
        record Admit(String holder) implements Request<Gate, Void> {}

        record Read() implements Request<Gate, List<Ticket>> {}

        Gate() {
            super(List.of());
            on(Admit.class, admit -> persist(ticketOf(admit.holder())).thenDone());
            on(Read.class, read -> reply(state()));
        }

        @Override
        protected List<Ticket> apply(List<Ticket> tickets, Ticket admitted) {
            return Stream.concat(tickets.stream(), Stream.of(admitted)).toList();
        }
    }

    @Override
    public void prepare() {
        printer = "writer";
    }

    @Override
    public void register(Node.Builder builder) {
        builder.entity(Wallet.class, Wallet::new)
                .entity(Gate.class, Gate::new, EntitySettings.defaults().withSnapshotEvery(2));
    }

    @Override
    public void write(Node node) {
        ask(node, Wallet.class, "main", new Wallet.Put("Zoë"));
        HOLDERS.forEach(holder -> ask(node, Gate.class, "main", new Gate.Admit(holder)));
    }

    /** Returns the fields of a ticket as the writer has stored it. */
    static List<Object> storedFieldsOf(String holder) {
        Ticket ticket = ticketOf(holder);
        ticket.printedBy = "writer";
        return ticket.fields();
    }

    private static Ticket ticketOf(String holder) {
        Ticket ticket = new Ticket();
        ticket.setHolder(holder);
        ticket.seat = null;
        ticket.punches = 3;
        ticket.issued = Date.from(ISSUED);
        ticket.day = new java.sql.Date(ISSUED.toEpochMilli() + 1);
        ticket.doors = new Time(ISSUED.toEpochMilli() + 2);
        ticket.scanned = Timestamp.from(SCANNED);
        return ticket;
    }
}
