package dev.muster.runtime.config;

import dev.muster.persistence.sqlite.JournalFiles;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;

/**
 * The directory of the SQLite journal. Earlier releases used the value of {@code muster.data} literally, including
 * quotes, a line break or a leading {@code ~}. If a journal exists under such a literal path, it remains in use.
 *
 * @param path the directory to use
 * @param warning instructions for moving a journal from the literal path to the intended one; empty if there is nothing
 *     to move
 */
record DataDirectory(String path, String warning) {
    /** Resolves the raw value of {@code muster.data}. A blank value means {@code defaultPath}. */
    static DataDirectory resolve(String rawValue, String defaultPath) {
        String text = SettingParser.parsePath(rawValue);
        String intendedPath = text.isEmpty() ? defaultPath : text;
        if (intendedPath.equals(rawValue) || !hasJournal(rawValue)) {
            return new DataDirectory(intendedPath, "");
        }
        String from = quoteForShell(rawValue.isEmpty() ? "." : rawValue);
        String to = quoteForShell(intendedPath);
        return new DataDirectory(
                rawValue,
                "The setting muster.data refers to the directory " + intendedPath + ", but the journal is in " + from
                        + ", because earlier releases used the value literally. The node keeps using it there; "
                        + "to move it, stop all nodes on this machine and run: mkdir -p " + to + " && mv " + from + "/"
                        + JournalFiles.NAME + "* " + to);
    }

    private static boolean hasJournal(String directory) {
        try {
            return Files.exists(Path.of(directory).resolve(JournalFiles.NAME));
        } catch (InvalidPathException e) {
            return false;
        }
    }

    private static String quoteForShell(String path) {
        String escaped = path.replace("\\", "\\\\")
                .replace("'", "\\'")
                .replace("\r", "\\r")
                .replace("\n", "\\n");
        return escaped.equals(path) ? "'" + path + "'" : "$'" + escaped + "'";
    }
}
