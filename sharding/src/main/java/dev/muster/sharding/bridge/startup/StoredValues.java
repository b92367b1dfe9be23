package dev.muster.sharding.bridge.startup;

import com.fasterxml.jackson.databind.JsonNode;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.Decoded;
import dev.muster.entityapi.codec.TypeCodec;
import dev.muster.entityapi.codec.WireCodec;
import dev.muster.entityapi.schema.ComponentReplacement;
import dev.muster.entityapi.schema.DataRisk;
import dev.muster.entityapi.schema.EntitySchema;
import java.util.List;

/**
 * Judges a stored value by the report of this release's decoder. The risks only tell a component that was removed from
 * one that has been renamed or moved, which look the same to the decoder.
 */
final class StoredValues {
    private StoredValues() {}

    static boolean isReadWhole(Decoded decoded, Cbor stored, List<DataRisk> risks) {
        return decoded.change().isEmpty()
                && decoded.findIgnored(
                                ignored -> risks.stream().anyMatch(risk -> isLoss(ignored, risk, decoded, stored)))
                        .isEmpty();
    }

    private static boolean isLoss(Decoded.Ignored ignored, DataRisk risk, Decoded decoded, Cbor stored) {
        String recordName = ignored.component().recordName();
        ComponentReplacement replacement = risk.replacement();
        if (replacement == null) { // Something else, such as a map, may be read as this record.
            return risk.changedType() != null
                    && List.of(risk.changedType().split("[<>\\[\\], ]+")).contains(recordName);
        }
        if (!replacement.lost().equals(ignored.component().name())
                || !isSameRecord(replacement.recordName(), recordName)) {
            return false;
        }
        List<Decoded.Absent> successors = decoded.absent().stream()
                .filter(absent -> absent.name().equals(replacement.gained())
                        && (replacement.isMove()
                                ? isSameRecord(replacement.gainingRecordName(), absent.recordName())
                                : absent.owner() == ignored.owner()))
                .toList();
        JsonNode empty = ignored.emptyValue();
        if (empty != null) { // Even 0, false or an empty list is lost if its successor could hold it, but is null.
            return successors.stream()
                    .anyMatch(absent -> !absent.type().isPrimitive()
                            && TypeCodec.of(absent.type(), absent.name()).canHold(empty));
        }
        // Without a successor that is absent, the writer had both components, or the value has no record for the new
        // one.
        return !successors.isEmpty()
                || (replacement.isMove()
                        && WireCodec.readTree(stored.bytes())
                                        .findValues(replacement.lost())
                                        .size()
                                == decoded.countIgnored(replacement.lost()));
    }

    /** The outermost record of a legacy state has no name in the schema. */
    private static boolean isSameRecord(String inSchema, String decoded) {
        return inSchema.equals(decoded) || inSchema.startsWith(EntitySchema.legacyStateRecordName(""));
    }
}
