package dev.muster.runtime.web;

import com.fasterxml.jackson.core.JsonGenerator;
import dev.muster.crdt.Presence.Cause;
import dev.muster.crdt.Presence.Change;
import dev.muster.crdt.Presence.Diff;
import dev.muster.crdt.Presence.Entry;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Formats presence as JSON for clients of Phoenix Presence. The format is an object with one field per key, such as
 * {@code {"ann":{"metas":[{"phx_ref":"1f-1","device":"phone"}]}}}. Each element of {@code metas} is one session with
 * its metadata.
 */
public final class PresenceJson {
    private static final String REFERENCE_FIELD = "phx_ref";

    private PresenceJson() {}

    /** Returns the complete presence state as JSON, for the client's {@code Presence.syncState}. */
    public static String state(Collection<Entry> entries) {
        return Json.writeObject(json -> writeEntries(json, entries));
    }

    /**
     * Returns a change as JSON of the form {@code {"joins":{...},"leaves":{...}}}, for the client's
     * {@code Presence.syncDiff}. An updated session appears only under {@code joins}.
     */
    public static String diff(Diff diff) {
        List<Entry> joined = diff.joined().stream().map(Change::entry).toList();
        // An updated session keeps its reference, so the client replaces the old metadata without a leave.
        List<Entry> left = diff.left().stream()
                .filter(change -> change.cause() != Cause.UPDATED)
                .map(Change::entry)
                .toList();
        return Json.writeObject(json -> {
            json.writeObjectFieldStart("joins");
            writeEntries(json, joined);
            json.writeEndObject();
            json.writeObjectFieldStart("leaves");
            writeEntries(json, left);
            json.writeEndObject();
        });
    }

    private static void writeEntries(JsonGenerator json, Collection<Entry> entries) throws IOException {
        Map<String, List<Entry>> byKey =
                entries.stream().collect(Collectors.groupingBy(Entry::key, TreeMap::new, Collectors.toList()));
        for (var sessions : byKey.entrySet()) {
            json.writeObjectFieldStart(sessions.getKey());
            json.writeArrayFieldStart("metas");
            for (Entry entry : sessions.getValue()) {
                json.writeStartObject();
                json.writeStringField(REFERENCE_FIELD, entry.session());
                for (var field : entry.metadata().entrySet()) {
                    if (!field.getKey().equals(REFERENCE_FIELD)) {
                        json.writeStringField(field.getKey(), field.getValue());
                    }
                }
                json.writeEndObject();
            }
            json.writeEndArray();
            json.writeEndObject();
        }
    }
}
