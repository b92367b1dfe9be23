import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.observation.ObservationRegistry;

abstract class Context {
    Node node;
    MeterRegistry meterRegistry;
    ObservationRegistry observationRegistry;
}
