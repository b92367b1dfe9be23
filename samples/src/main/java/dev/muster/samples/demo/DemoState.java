package dev.muster.samples.demo;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Optional;

/**
 * The cluster and its counters as one node sees them. The page receives this record as JSON, so the component names are
 * part of its API.
 *
 * @param node the name of the node whose view this is
 * @param run its node id
 * @param visits the entity counter
 * @param clicks this node's copy of the replicated counter
 * @param clicksChecksum differs between copies that contain different clicks, even if their totals are equal
 * @param ownClicks how many of them this process has accepted
 * @param fruit its copy of the replicated set, sorted
 * @param weather its copy of the replicated register, or empty
 * @param members the cluster members, including this node
 * @param present the browser tabs that are open on any node
 * @param timeline the most recent events on this node, oldest first
 */
record DemoState(
        String node,
        String run,
        Visits visits,
        long clicks,
        long clicksChecksum,
        long ownClicks,
        List<String> fruit,
        String weather,
        List<MemberView> members,
        List<Tab> present,
        List<TimelineEvent> timeline) {
    private static final ObjectMapper MAPPER = new ObjectMapper();

    /**
     * The state of the entity counter.
     *
     * @param total the most recent total that this node has received
     * @param owner the name of the node that owns the counter, or empty while it is moving
     * @param answering whether the total is being watched and this node can reach the owner
     */
    record Visits(long total, String owner, boolean answering) {}

    /**
     * One cluster member.
     *
     * @param name its name, or its address while the name is unknown
     * @param address its cluster address
     * @param status its membership status, in lower case
     * @param reachable whether this node can reach it
     * @param web the address of its page, or empty while unknown
     * @param pid its process id, or 0 while unknown
     */
    record MemberView(String name, String address, String status, boolean reachable, String web, long pid) {}

    /**
     * One open browser tab.
     *
     * @param tab the id of the tab, which is the same on every node
     * @param name its display name
     * @param colour its display color
     * @param node the name of the node that serves it
     */
    record Tab(String tab, String name, String colour, String node) {}

    /**
     * One event on the node's timeline.
     *
     * @param sequence its position on the timeline
     * @param at the time of the event, in ISO 8601 format
     * @param kind the event type
     * @param text a one-line description
     */
    record TimelineEvent(long sequence, String at, String kind, String text) {}

    /** The response to a click or to a request for one counter. */
    record Total(long total) {}

    Optional<MemberView> member(String name) {
        return members.stream().filter(member -> member.name().equals(name)).findFirst();
    }

    /** Serializes a record as single-line JSON. */
    static String toJson(Record value) {
        try {
            return MAPPER.writeValueAsString(value);
        } catch (JsonProcessingException e) {
            throw new UncheckedIOException("Failed to serialize " + value + " as JSON", e);
        }
    }

    /**
     * Parses the output of {@link #toJson}.
     *
     * @throws UncheckedIOException if the text is not valid JSON for the type
     */
    static <T> T fromJson(String json, Class<T> type) {
        try {
            return MAPPER.readValue(json, type);
        } catch (JsonProcessingException e) {
            throw new UncheckedIOException("Failed to parse a " + type.getSimpleName() + " from: " + json, e);
        }
    }
}
