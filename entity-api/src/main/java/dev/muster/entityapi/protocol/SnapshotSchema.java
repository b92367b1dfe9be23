package dev.muster.entityapi.protocol;

import com.fasterxml.jackson.databind.JavaType;
import dev.muster.entityapi.codec.Decoded;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.codec.SchemaDescriber;
import dev.muster.entityapi.codec.WireNames;
import dev.muster.entityapi.schema.EntitySchema;
import dev.muster.sharding.UnserializableMessage;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Collectors;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a snapshot of an event-sourced entity is still valid for the current code.
 *
 * <p>A snapshot caches the result of replaying events, so it is valid only if a replay would give the same result
 * today. That depends on the schema of the state and on the {@code applyVersion}. New snapshots carry a
 * {@linkplain #fingerprint fingerprint} of both. Snapshots from older versions of Muster have none, and are treated as
 * apply version 1. Of the snapshots that are usable by this table, recovery skips those of another {@link ApplyCode}
 * as long as the events exist.
 *
 * <pre>
 * state version  apply version  fingerprint  components      usability
 * current        same           same         any             USABLE
 * current        same           none         exact           USABLE
 * current        same           none         extra, missing  ONLY_IF_EVENTS_DELETED
 * current        same           different    exact, extra    ONLY_IF_EVENTS_DELETED
 * current        same           different    missing         UNUSABLE
 * current        different      any          any             UNUSABLE
 * has an upcast  same           any          exact, extra    USABLE_AFTER_UPCAST
 * has an upcast  same           any          missing         ONLY_IF_EVENTS_DELETED
 * has an upcast  different      any          any             ONLY_IF_EVENTS_DELETED
 * unknown        any            any          any             UNUSABLE
 * </pre>
 *
 * <p>Components are compared at every level of the snapshot, so an added component is never assumed to be null, 0 or
 * false. Its value comes from replaying the events or, if they were deleted, from {@code upcastState}. The exception is
 * a snapshot without a fingerprint, because older versions of Muster did assume the empty value.
 */
public final class SnapshotSchema {
    private static final String PARTIAL_PREFIX = "partial-";

    private final VersionedCodec states;
    private final String currentStateName;
    private final int applyVersion;
    private final String applyVersionPrefix;
    private final String fingerprint;
    private final ApplyCode code;

    /** Whether recovery may use a snapshot. */
    public enum Usability {
        USABLE,
        USABLE_AFTER_UPCAST,
        ONLY_IF_EVENTS_DELETED,
        UNUSABLE
    }

    /** How the components in a snapshot, at any depth, match those of its type. */
    public enum ComponentMatch {
        EXACT,
        EXTRA,
        MISSING
    }

    SnapshotSchema(EntitySchema schema, VersionedCodec states, JavaType stateType, int applyVersion, ApplyCode code) {
        String entityTypeName = schema.typeName();
        this.states = states;
        this.code = code;
        this.applyVersion = applyVersion;
        this.currentStateName = WireNames.versionedName(entityTypeName, WireNames.versionOf(stateType.getRawClass()));
        this.applyVersionPrefix = applyVersion + "-";
        this.fingerprint = applyVersionPrefix + hashSchema(entityTypeName, stateType);
    }

    /**
     * Returns the protocol lines of the types in the state of which another release has every description. If it has
     * more descriptions of a name than this one, the type in the state may instead have become equal to its namesake.
     */
    public List<String> findUnchangedLines(EntitySchema own, EntitySchema other) {
        return states.describeContents(true).stream()
                .collect(Collectors.groupingBy(EntitySchema::subjectOf))
                .values()
                .stream()
                .filter(other.lines()::containsAll)
                .flatMap(List::stream)
                .filter(line -> countNamesakes(other, line) <= countNamesakes(own, line))
                .toList();
    }

    private static int countNamesakes(EntitySchema schema, String line) {
        return Collections.frequency(
                schema.lines().stream().map(EntitySchema::subjectOf).toList(), EntitySchema.subjectOf(line));
    }

    public int applyVersion() {
        return applyVersion;
    }

    public ApplyCode code() {
        return code;
    }

    /** Returns a short string that identifies the apply version and the schema of the state. */
    public String fingerprint() {
        return fingerprint;
    }

    /** Returns whether 439c92586 has computed a snapshot without the values of a newer release. It is never used. */
    public static boolean isPartial(@Nullable String storedFingerprint) {
        return storedFingerprint != null && storedFingerprint.startsWith(PARTIAL_PREFIX);
    }

    /**
     * Decides whether recovery may use a snapshot.
     *
     * @param storedFingerprint the fingerprint that was stored with the snapshot; null if it has none
     */
    public Usability usabilityOf(EncodedValue snapshot, @Nullable String storedFingerprint) {
        if (isPartial(storedFingerprint) || !states.hasVersion(snapshot.name())) {
            return Usability.UNUSABLE;
        }
        boolean isCurrentVersion = snapshot.name().equals(currentStateName);
        if (isCurrentVersion && fingerprint.equals(storedFingerprint)) {
            return Usability.USABLE;
        }
        boolean hasSameApplyVersion =
                (storedFingerprint == null ? "1-" : storedFingerprint).startsWith(applyVersionPrefix);
        ComponentMatch match = matchOf(snapshot);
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

    /**
     * Returns whether a snapshot that another release wrote with the same apply version could be used if its events
     * were deleted.
     */
    public boolean isUsableWithoutEvents(EncodedValue snapshot) {
        return usabilityOf(snapshot, applyVersionPrefix + "another") != Usability.UNUSABLE;
    }

    public ComponentMatch matchOf(EncodedValue snapshot) {
        try {
            Decoded decoded = states.read(snapshot);
            if (!decoded.absent().isEmpty()) {
                return ComponentMatch.MISSING;
            }
            return decoded.ignored().isEmpty() ? ComponentMatch.EXACT : ComponentMatch.EXTRA;
        } catch (UnserializableMessage unreadable) {
            return ComponentMatch.MISSING;
        }
    }

    /** Decodes a snapshot as {@link TypeProtocol#readExactly} does an event. */
    public Decoded readExactly(EncodedValue snapshot) {
        return states.readExactly(snapshot);
    }

    private static String hashSchema(String entityTypeName, JavaType stateType) {
        SchemaDescriber describer = new SchemaDescriber(entityTypeName);
        String description = describer.describe(stateType, "the state of " + entityTypeName);
        return checksumOf(description + "\n" + String.join("\n", describer.comparableLines()));
    }

    private static String checksumOf(String text) {
        CRC32 checksum = new CRC32();
        checksum.update(text.getBytes(StandardCharsets.UTF_8));
        return HexFormat.of().toHexDigits((int) checksum.getValue());
    }
}
