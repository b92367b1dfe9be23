package dev.muster.runtime.config;

import dev.muster.persistence.sqlite.JournalFiles;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;

/**
 * The folder of the journal. Earlier releases took its setting to the letter, with quotes, a line end or {@code ~} in it: where a journal
 * has come to be that way, it is still used.
 *
 * @param path of the folder
 * @param warning how to move such a journal to where the setting says; empty if there is none
 */
record DataFolder(String path, String warning) {
    /** The folder that {@code written} stands for, or {@code byDefault} if it says nothing. */
    static DataFolder of(String written, String byDefault) {
        String text = WrittenValue.path(written);
        String meant = text.isEmpty() ? byDefault : text;
        if (meant.equals(written) || !hasJournal(written)) {
            return new DataFolder(meant, "");
        }
        String from = inShell(written.isEmpty() ? "." : written);
        String to = inShell(meant);
        return new DataFolder(
                written,
                "muster.data means the folder " + meant + ", but the journal is in " + from
                        + ", as earlier releases took the setting to the letter. It is used there; to move it, stop all nodes of"
                        + " this machine and run: mkdir -p " + to + " && mv " + from + "/" + JournalFiles.NAME + "* "
                        + to);
    }

    private static boolean hasJournal(String folder) {
        try {
            return Files.exists(Path.of(folder).resolve(JournalFiles.NAME));
        } catch (InvalidPathException e) {
            return false;
        }
    }

    private static String inShell(String path) {
        String escaped = path.replace("\\", "\\\\")
                .replace("'", "\\'")
                .replace("\r", "\\r")
                .replace("\n", "\\n");
        return escaped.equals(path) ? "'" + path + "'" : "$'" + escaped + "'";
    }
}
