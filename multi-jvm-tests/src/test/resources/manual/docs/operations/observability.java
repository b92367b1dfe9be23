abstract class Context {
    Node node;
    MeterRegistry meterRegistry;
    ObservationRegistry observationRegistry;
}
