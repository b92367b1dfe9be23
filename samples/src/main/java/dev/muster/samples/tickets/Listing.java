package dev.muster.samples.tickets;

import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Request;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** When and where a concert takes place. It has the same id as the {@link Concert}. */
public final class Listing extends DurableEntity<Listing, Optional<Listing.Details>> {
    /** What the audience needs to know. The length is empty if it is not known yet. */
    public record Details(String title, Instant startsAt, Optional<Duration> length, Venue venue) {}

    /** Where a concert takes place. */
    public sealed interface Venue permits Hall, Online {}

    /** A venue with seats. */
    public record Hall(String name, int capacity) implements Venue {}

    /** A live stream. */
    public record Online(URI url) implements Venue {}

    /** Publishes the details, or replaces them. */
    public record Announce(Details details) implements Request<Listing, Void> {}

    /** Requests the details, which are empty until the concert is announced. */
    public record Show() implements Request<Listing, Optional<Details>> {}

    /** Creates the listing of a concert that has not been announced, and registers its request handlers. */
    public Listing() {
        super(Optional.empty());
        on(Announce.class, announce -> save(Optional.of(announce.details())).thenDone());
        on(Show.class, request -> reply(state()));
    }
}
