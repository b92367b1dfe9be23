package dev.muster.benchmarks.manynodes;

import dev.muster.benchmarks.measure.Figure;
import dev.muster.benchmarks.measure.ResultSheet;
import dev.muster.benchmarks.process.NamedValues;
import java.io.IOException;
import java.util.stream.Collectors;

/** Adds the figures of one cluster to the result sheet, and prints each of them at once. Not thread safe. */
final class ClusterReport {
    private final ResultSheet sheet;
    private final String subject;
    private boolean isHealthy = true;
    private boolean isLedgerExact = true;

    ClusterReport(ResultSheet sheet, String subject) {
        this.sheet = sheet;
        this.subject = subject;
    }

    /** Returns whether all steps so far have finished, without a lost lease or an exit. */
    boolean isHealthy() {
        return isHealthy;
    }

    boolean isLedgerExact() {
        return isLedgerExact;
    }

    void add(String cell, String name, double value) {
        sheet.add(cell, name, subject, value);
        String ratio = sheet.toRun().figures().stream()
                .filter(figure -> figure.cell().equals(cell) && figure.name().equals(name))
                .filter(figure -> !figure.firstSubject().equals(subject))
                .map(figure -> " (" + figure.firstSubject() + "/" + subject + " " + figure.ratioTo(subject) + ")")
                .collect(Collectors.joining());
        progress(cell + ", " + name + ": " + Figure.formatValue(value) + ratio);
    }

    /** Adds the total, and prints the count of each kind and of the most frequent types. */
    void addMessages(String cell, String name, MessageCounts messages) {
        add(cell, name, (double) messages.total());
        progress("  by kind: " + messages.describeKinds());
        progress("  most frequent: " + messages);
    }

    void addHealth(String cell, HostedCluster cluster) throws IOException, InterruptedException {
        ClusterHealth health = cluster.takeHealth();
        isHealthy &= health.isHealthy();
        if (cluster.hasLedger()) {
            add(cell, "nodes that lost a lease", health.lostLeases());
        }
        add(cell, "nodes that exited", health.exits());
        if (health.running() != cluster.size()) {
            add(cell, "nodes running", health.running());
        }
    }

    /** Audits the ledger and returns all results of {@link KeyedLoad#audit}. */
    NamedValues addAudit(String cell, HostedCluster cluster) throws IOException, InterruptedException {
        NamedValues audit = cluster.audit();
        isLedgerExact &= audit.getInt("wrong") == 0;
        add(cell, "wrong ledger entries", audit.getInt("wrong"));
        return audit;
    }

    void addCollapse(String cell, IllegalStateException cause) {
        isHealthy = false;
        addNote(cell + " did not finish: " + cause.getMessage());
    }

    void addNote(String text) {
        sheet.addNote(subject + ": " + text);
        progress(text);
    }

    void progress(String text) {
        sheet.reportProgress(subject + ": " + text);
    }
}
