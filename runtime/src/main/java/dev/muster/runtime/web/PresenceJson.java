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
 * Presence as clients of Phoenix Presence read it: an object with a member for each key, such as {@code
 * {"ann":{"metas":[{"phx_ref":"1f-1","device":"phone"}]}}}, where each of the {@code metas} is a session with its metadata.
 */
public final class PresenceJson {
    private static final String REFERENCE_FIELD = "phx_ref";

    private PresenceJson() {}

    /** Who is present, for {@code Presence.syncState}. */
    public static String state(Collection<Entry> entries) {
        return Json.writeObject(json -> writeEntries(json, entries));
    }

    /** What changed, for {@code Presence.syncDiff}: {@code {"joins":{...},"leaves":{...}}}. */
    public static String diff(Diff diff) {
        List<Entry> joined = diff.joined().stream().map(Change::entry).toList();
        // A session keeps its reference when it is updated, so its new metadata takes the place of the old.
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
