package dev.muster.persistence.reading;

import dev.muster.persistence.EventOffset;
import dev.muster.persistence.reading.StoreReader.EventPage;
import java.util.function.Predicate;

/** A store reader that loads each write separately, and so saves most of its work by skipping other entities. */
public interface SelectiveEventReader {
    /** Returns the next events of the matching persistence ids, in pages that are large enough to outrun the writers. */
    EventPage readEvents(String entityType, EventOffset after, Predicate<String> persistenceIds);
}
