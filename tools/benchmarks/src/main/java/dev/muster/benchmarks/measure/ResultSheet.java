package dev.muster.benchmarks.measure;

import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Collects the measured values of a run for the final table. It saves them on every progress report, so that an
 * interrupted run keeps its completed rounds. Not thread safe.
 */
public final class ResultSheet implements AutoCloseable {
    private final BenchRun metadata;
    private final Path file;
    private final Map<String, Map<String, Map<String, List<Double>>>> cells = new LinkedHashMap<>();
    private final List<String> notes = new ArrayList<>();
    private List<String> columns = List.of();

    /**
     * Creates an empty sheet.
     *
     * @param metadata a run without figures, which supplies the command, start time, machine and initial notes
     * @param file the JSON file to which the results are saved
     */
    public ResultSheet(BenchRun metadata, Path file) {
        this.metadata = metadata;
        this.file = file;
        this.notes.addAll(metadata.notes());
    }

    /** Adds a line about the conditions of the run, which is printed above the table. */
    public void addNote(String line) {
        notes.add(line);
    }

    /** Prints the current step to standard error, which keeps it out of the table, and saves the results so far. */
    @SuppressWarnings("SystemOut") // this is a command-line program
    public void reportProgress(String step) {
        System.err.println("  " + step);
        if (!cells.isEmpty()) {
            save();
        }
    }

    /**
     * Adds the value that one round measured.
     *
     * @param cell the row label, which gives the parameters, such as the number of entities and senders
     * @param figure the name of the metric, with its unit
     */
    public void add(String cell, String figure, String subject, double value) {
        cells.computeIfAbsent(cell, any -> new LinkedHashMap<>())
                .computeIfAbsent(figure, any -> new LinkedHashMap<>())
                .computeIfAbsent(subject, any -> new ArrayList<>())
                .add(value);
    }

    /** Sets the order of the subjects in the table, independently of the order in which they are measured. */
    public void setColumnOrder(List<String> subjects) {
        columns = List.copyOf(subjects);
    }

    /** Returns the results collected so far. */
    public BenchRun toRun() {
        List<Figure> figures = new ArrayList<>();
        cells.forEach((cell, figuresByName) ->
                figuresByName.forEach((name, rounds) -> figures.add(new Figure(cell, name, inColumnOrder(rounds)))));
        return new BenchRun(metadata.command(), metadata.began(), metadata.machine(), notes, figures);
    }

    /** Prints the notes, and then one line per metric with each subject's median and range, followed by the ratios. */
    public void print(PrintStream out) {
        BenchRun run = toRun();
        List<List<String>> rows = new ArrayList<>();
        for (Figure figure : run.figures()) {
            List<String> row = new ArrayList<>(List.of(run.caseName(), figure.cell(), figure.name()));
            figure.rounds().keySet().forEach(subject -> row.add(subject + " " + figure.describe(subject)));
            figure.rounds().keySet().stream()
                    .skip(1)
                    .forEach(subject -> row.add(figure.firstSubject() + "/" + subject + " " + figure.ratioTo(subject)));
            rows.add(row);
        }
        notes.forEach(out::println);
        alignColumns(rows).forEach(out::println);
    }

    /** Saves all results. */
    @Override
    public void close() {
        save();
    }

    private void save() {
        try {
            toRun().write(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Map<String, List<Double>> inColumnOrder(Map<String, List<Double>> rounds) {
        Map<String, List<Double>> ordered = new LinkedHashMap<>();
        columns.stream().filter(rounds::containsKey).forEach(subject -> ordered.put(subject, rounds.get(subject)));
        rounds.forEach(ordered::putIfAbsent);
        return ordered;
    }

    private static List<String> alignColumns(List<List<String>> rows) {
        List<Integer> widths = new ArrayList<>();
        for (List<String> row : rows) {
            for (int column = 0; column < row.size(); column++) {
                if (column == widths.size()) {
                    widths.add(0);
                }
                widths.set(column, Math.max(widths.get(column), row.get(column).length()));
            }
        }
        return rows.stream().map(row -> formatRow(row, widths)).toList();
    }

    private static String formatRow(List<String> row, List<Integer> widths) {
        StringBuilder line = new StringBuilder();
        for (int column = 0; column < row.size(); column++) {
            String text = row.get(column);
            line.append(text).append(" ".repeat(widths.get(column) - text.length() + 2));
        }
        return line.toString().stripTrailing();
    }
}
