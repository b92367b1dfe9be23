package dev.muster.suites.soak;

import com.sun.management.UnixOperatingSystemMXBean;
import java.io.Serializable;
import java.lang.management.ManagementFactory;
import javax.management.JMException;
import javax.management.ObjectName;

/**
 * The resources that a JVM holds.
 *
 * @param heapBytes the heap that is in use after a full collection
 * @param histogram the live objects by class, for finding the cause of a leak
 */
record JvmUsage(long heapBytes, int threads, long openFiles, String histogram) implements Serializable {
    /** Measures this JVM. Taking the histogram runs the full collection. */
    static JvmUsage measure() throws JMException {
        String histogram = (String) ManagementFactory.getPlatformMBeanServer()
                .invoke(
                        new ObjectName("com.sun.management:type=DiagnosticCommand"),
                        "gcClassHistogram",
                        new Object[] {new String[0]},
                        new String[] {String[].class.getName()});
        // The last line is "Total", the number of objects, and their size.
        long heapBytes = Long.parseLong(histogram.strip().replaceFirst("(?s).*\\s", ""));
        return new JvmUsage(
                heapBytes,
                ManagementFactory.getThreadMXBean().getThreadCount(),
                ManagementFactory.getPlatformMXBean(UnixOperatingSystemMXBean.class)
                        .getOpenFileDescriptorCount(),
                histogram);
    }
}
