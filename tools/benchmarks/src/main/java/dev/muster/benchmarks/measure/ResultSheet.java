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
 * What a run has found so far: every value, kept for the table at the end and saved after each round, so that an interrupted
 * run leaves what it has measured. Not thread safe.
 */
public final class ResultSheet implements AutoCloseable {
    private final BenchRun metadata;
    private final Path file;
    private final Map<String, Map<String, Map<String, List<Double>>>> cells = new LinkedHashMap<>();
    private final List<String> notes = new ArrayList<>();
    private List<String> columns = List.of();

    /**
     * An empty sheet.
     *
     * @param metadata the run, of which nothing is known yet but its circumstances
     * @param file where it is saved
     */
    public ResultSheet(BenchRun metadata, Path file) {
        this.metadata = metadata;
        this.file = file;
        this.notes.addAll(metadata.notes());
    }

    /** Adds a line about the circumstances of the whole run, for the top of the table. */
    public void addNote(String line) {
        notes.add(line);
    }

    /** Tells who waits what is being measured, on standard error, so that it stays out of the table; and saves what was before. */
    @SuppressWarnings("SystemOut") // this is a program for a terminal
    public void reportProgress(String step) {
        System.err.println("  " + step);
        if (!cells.isEmpty()) {
            save();
        }
    }

    /**
     * Adds the value of the next round.
     *
     * @param cell the circumstances: how many entities, senders, and so on
     * @param figure what was measured, with its unit
     */
    public void add(String cell, String figure, String subject, double value) {
        cells.computeIfAbsent(cell, any -> new LinkedHashMap<>())
                .computeIfAbsent(figure, any -> new LinkedHashMap<>())
                .computeIfAbsent(subject, any -> new ArrayList<>())
                .add(value);
    }

    /** Says in which order subjects stand, whoever had the first turn. */
    public void setColumnOrder(List<String> subjects) {
        columns = List.copyOf(subjects);
    }

    /** What was found by now. */
    public BenchRun toRun() {
        List<Figure> figures = new ArrayList<>();
        cells.forEach((cell, figuresByName) ->
                figuresByName.forEach((name, rounds) -> figures.add(new Figure(cell, name, inColumnOrder(rounds)))));
        return new BenchRun(metadata.command(), metadata.began(), metadata.machine(), notes, figures);
    }

    /** Prints everything: the notes, then a line for each figure: medians with the range of all rounds, then the ratios. */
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

    /** Saves everything that was found. */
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
