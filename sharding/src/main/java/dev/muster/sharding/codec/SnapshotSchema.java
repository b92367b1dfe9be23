package dev.muster.sharding.codec;

import com.fasterxml.jackson.databind.JavaType;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * The form in which an event-sourced entity has its state: what that is made of, and the version of the logic that makes it of events. A snapshot is
 * a cache of what the events say, so it counts only while they would say the same today. New snapshots carry the {@link #fingerprint} of their form; those
 * of earlier releases carry none, and count as made by version 1 of the logic.
 *
 * <pre>
 * snapshot                                                             use
 * of the present form; or without a mark, with the same components     AS_IT_IS
 * of an earlier version that upcastState reads, by the same logic      CONVERTED
 * the same by other logic, or without a component that it should have  IF_EVENTS_ARE_GONE
 * of another form, by the same logic, that lacks no component          IF_EVENTS_ARE_GONE
 * without a mark, by the same logic, though it lacks a component       IF_EVENTS_ARE_GONE, as earlier releases used it
 * anything else: it lacks a component, or the logic has changed        NEVER
 * </pre>
 *
 * <p>Components are compared in everything that the snapshot contains. So a component that was added is never taken for null, 0 or false: the events
 * say what it is, and where they are gone only {@code upcastState} can, unless the snapshot is of an earlier release of Muster, which took it for
 * that.
 */
public final class SnapshotSchema {
    private final VersionedCodec states;
    private final String currentStateName;
    private final String applyVersionPrefix;
    private final String fingerprint;

    /** What a snapshot is good for. */
    public enum Usability {
        USABLE,
        USABLE_AFTER_UPCAST,
        ONLY_IF_EVENTS_DELETED,
        UNUSABLE
    }

    /** That of the entity type {@code entityTypeName}, whose states have the type {@code stateType}. */
    SnapshotSchema(String entityTypeName, VersionedCodec states, JavaType stateType, int applyVersion) {
        this.states = states;
        this.currentStateName =
                VersionedCodec.versionedName(entityTypeName, WireNames.versionOf(stateType.getRawClass()));
        this.applyVersionPrefix = applyVersion + "-";
        this.fingerprint = applyVersionPrefix + hashSchema(entityTypeName, stateType);
    }

    /** A short text that differs from that of any other form. */
    public String fingerprint() {
        return fingerprint;
    }

    /**
     * What a snapshot is good for.
     *
     * @param storedFingerprint the mark that it carries, if any
     */
    public Usability usabilityOf(EncodedValue snapshot, @Nullable String storedFingerprint) {
        JavaType type = states.typeOf(snapshot.name());
        if (type == null) {
            return Usability.UNUSABLE;
        }
        boolean isCurrentVersion = snapshot.name().equals(currentStateName);
        if (isCurrentVersion && fingerprint.equals(storedFingerprint)) {
            return Usability.USABLE;
        }
        boolean hasSameApplyVersion =
                (storedFingerprint == null ? "1-" : storedFingerprint).startsWith(applyVersionPrefix);
        ComponentMatch match = ComponentMatch.compare(type, snapshot.cbor());
        if (!isCurrentVersion) {
            return hasSameApplyVersion && match != ComponentMatch.MISSING
                    ? Usability.USABLE_AFTER_UPCAST
                    : Usability.ONLY_IF_EVENTS_DELETED;
        }
        if (!hasSameApplyVersion || (storedFingerprint != null && match == ComponentMatch.MISSING)) {
            return Usability.UNUSABLE;
        }
        return storedFingerprint == null && match == ComponentMatch.EXACT
                ? Usability.USABLE
                : Usability.ONLY_IF_EVENTS_DELETED;
    }

    /** Whether a snapshot that another release has made, by the same logic, does when its events are gone. */
    boolean isUsableWithoutEvents(EncodedValue snapshot) {
        return usabilityOf(snapshot, applyVersionPrefix + "another") != Usability.UNUSABLE;
    }

    private static String hashSchema(String entityTypeName, JavaType stateType) {
        SchemaDescriber describer = new SchemaDescriber(entityTypeName);
        String description = describer.describe(stateType, "the state of " + entityTypeName);
        CRC32 checksum = new CRC32();
        checksum.update(
                (description + "\n" + String.join("\n", describer.comparableLines())).getBytes(StandardCharsets.UTF_8));
        return HexFormat.of().toHexDigits((int) checksum.getValue());
    }
}
