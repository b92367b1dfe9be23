package dev.muster.entityapi.spi;

import dev.muster.sharding.ProtocolTable;
import java.util.List;

/** The protocols of an application's entity types, behind a {@link ProtocolTable}. Immutable. */
public interface Protocols {
    /** Returns the protocol lines of all types, in sorted order. */
    List<String> protocolLines();

    /** Returns the lines of a protocol file. */
    List<String> schemaLines();

    /** Returns whether the lines of a protocol file describe no type, although this release has some. */
    boolean lacksBaseline(List<String> baseline);

    /** A file without a line about retention is older than that line, and is taken to have today's setting. */
    List<String> findRolloutProblems(List<String> baseline);

    List<String> findRollbackProblems(List<String> baseline);
}
