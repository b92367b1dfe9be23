package dev.muster.testkit.process;

import dev.muster.harness.Jvm;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The flags of a forked JVM, which favour a quick start over peak speed. */
final class JvmFlags {
    private JvmFlags() {}

    static List<String> of(Launch launch, Startup startup) {
        List<String> flags = new ArrayList<>();
        boolean collectorChosen = launch.flags().stream().anyMatch(JvmFlags::choosesCollector);
        ofTheKit().stream()
                .filter(flag -> !(collectorChosen && choosesCollector(flag)))
                .forEach(flags::add);
        flags.addAll(startup.flags());
        flags.add("-XX:ErrorFile=" + errorFile(launch.log()));
        flags.addAll(launch.flags());
        return flags;
    }

    /** What a JVM that crashes writes lies beside its log, and not in the folder that the test runs in. */
    private static Path errorFile(Path log) {
        Path absolute = log.toAbsolutePath();
        return absolute.resolveSibling(absolute.getFileName() + ".hs_err_pid%p");
    }

    /** Of these a JVM refuses two, instead of taking the last. */
    private static boolean choosesCollector(String flag) {
        return flag.matches("-XX:\\+Use\\w+GC");
    }

    /** What every JVM gets; part of what makes an archive of classes fit. */
    static List<String> ofTheKit() {
        List<String> flags = new ArrayList<>(Jvm.smallNodeFlags());
        flags.add("-XX:-UsePerfData");
        return flags;
    }
}
