package dev.muster.runtime.generator;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** What one generated entity must contain, according to the attempts that have committed. */
final class EntityModel {
    final Address address;

    /** The attempts in the entity's ledger. */
    final List<Integer> marks = new ArrayList<>();

    /** The attempt of each event that has ever been stored, by sequence number. */
    final NavigableMap<Long, Integer> events = new TreeMap<>();

    final Map<String, Input> reminders = new TreeMap<>();

    /** All messages that the entity has stored, by receiver and in order. */
    final Map<Address, List<Input>> sent = new LinkedHashMap<>();

    /** The latest input that took effect, for each {@link Input#orderedWith}. */
    final Map<Object, Input> lastCommittedInput = new HashMap<>();

    /** The messages by their number in the outbox. */
    final Map<Long, Input> sentByNumber = new HashMap<>();

    /** When the entity's code last threw. */
    Instant lastFailure = Instant.MIN;

    int generation;

    /** The sequence number at which the store has last erased the journal, or 0. */
    long erasedAtNr;

    @Nullable
    Attempt lastAttempt;

    Instant lastActivation = Instant.MIN;
    int activatedGeneration;

    EntityModel(Address address) {
        this.address = address;
    }
}
