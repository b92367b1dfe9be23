package dev.muster.entityapi.schema;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The risks in what one release writes while another must be able to read it.
 *
 * <p>An {@linkplain DataRisk.Kind#UNLIKELY unlikely} risk does not keep two releases from serving together, although it
 * may be a replaced component or a changed type. The reader's schema alone does not reveal the affected values, so the
 * writer's checker needs these risks.
 */
public final class WriteRisks {
    private final EntitySchema writer;
    private final EntitySchema reader;
    private final EntitySchema legacyReader;
    private final List<DataRisk> risks;

    public WriteRisks(EntitySchema writer, EntitySchema reader) {
        this.writer = writer;
        this.reader = reader.asReaderOf(writer, true);
        this.legacyReader = reader.asReaderOf(writer, false);
        this.risks = Stream.of(this.reader, legacyReader)
                .flatMap(types -> SchemaComparison.findRisks(writer, types).stream()
                        .filter(risk -> readerOf(risk.storedName()).equals(types)))
                .distinct()
                .toList();
    }

    private EntitySchema readerOf(String storedName) {
        return reader.events().containsKey(storedName) || reader.states().containsKey(storedName)
                ? reader
                : legacyReader;
    }

    /** Returns whether the reader may lose any value that is stored under this name. */
    public boolean appliesTo(String storedName) {
        return risks.stream()
                .anyMatch(
                        risk -> risk.storedName().isEmpty() || risk.storedName().equals(storedName));
    }

    /** Returns the stored names with a risk that does not keep the releases from serving together. */
    public Set<String> avoidableNames() {
        return risks.stream()
                .filter(risk -> risk.kind() != DataRisk.Kind.EXCLUSIVE)
                .map(DataRisk::storedName)
                .collect(Collectors.toSet());
    }

    /** Returns the checker for the values that are stored under this name. */
    public ReadabilityChecker checkerFor(String storedName) {
        return new ReadabilityChecker(
                readerOf(storedName),
                risks.stream()
                        .filter(risk -> risk.kind() == DataRisk.Kind.UNLIKELY
                                && risk.storedName().equals(storedName))
                        .filter(risk -> risk.replacement() == null || !writer.declaresReverseOf(risk.replacement()))
                        .toList());
    }
}
