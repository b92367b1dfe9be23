package dev.muster.deploy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.runtime.Profile;
import dev.muster.runtime.TestSettingsReader;
import dev.muster.runtime.settings.NodeSettings;
import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.IntOrString;
import io.fabric8.kubernetes.api.model.Probe;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.VolumeMount;
import io.fabric8.kubernetes.api.model.apps.DeploymentSpec;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("extended")
class KubernetesTest {
    private final Manifests manifests = Manifests.read();
    private final DeploymentSpec deployment = manifests.deployment().getSpec();
    private final Container container = manifests.container();
    private final Map<String, String> environment = manifests.environment("10.1.2.3", "secret");
    private final NodeSettings settings = TestSettingsReader.read(environment);

    KubernetesTest() throws IOException {}

    @ParameterizedTest(name = "{1}")
    @CsvSource(
            delimiter = '|',
            value = {
                "readinessProbe:      | readynessProbe:      | readynessProbe",
                "fieldPath: status    | fieldpath: status    | fieldpath",
                "value: \"7355\"      | value: 7355          | the types in",
                "replicas: 3          | replicas: \"3\"      | the types in",
                "minReadySeconds: 10  | replicas: 3          | Duplicate",
                "apiVersion: apps/v1  | apiVersion: apps/v2  | apps/v2"
            })
    void a_manifest_that_the_kubernetes_api_would_reject_fails_the_build(String right, String wrong, String complaint)
            throws IOException {
        String text = Files.readString(Manifests.FOLDER.resolve("deployment.yaml"));

        assertThatThrownBy(() -> Manifests.parse(text.replace(right, wrong))).hasMessageContaining(complaint);
    }

    @Test
    void an_unknown_muster_variable_fails_the_build() {
        environment.put("MUSTER_TLS_KEYSTORE", "/etc/muster/tls/node.p12");

        assertThatThrownBy(() -> TestSettingsReader.read(environment))
                .hasMessageContaining("MUSTER_TLS_KEYSTORE matches no setting");
    }

    @Test
    void all_selectors_match_the_pod_labels() {
        Map<String, String> labels = deployment.getTemplate().getMetadata().getLabels();

        assertThat(deployment.getSelector().getMatchLabels()).isEqualTo(labels);
        assertThat(budget().getSpec().getSelector().getMatchLabels()).isEqualTo(labels);
        assertThat(manifests.all(Service.class))
                .hasSize(2)
                .allMatch(service -> service.getSpec().getSelector().equals(labels));
        assertThat(manifests.pod().getTopologySpreadConstraints())
                .allMatch(spread -> spread.getLabelSelector().getMatchLabels().equals(labels));
    }

    @Test
    void nodes_discover_each_other_through_the_store_at_any_size() {
        assertThat(settings.network().discovery().method()).isEqualTo(NodeSettings.Discovery.Method.STORE);
        assertThat(settings.network().discovery().initialNodes()).isZero();
        assertThat(settings.profile()).isEqualTo(Profile.LAN);
        assertThat(settings.network().address().host()).isEqualTo("10.1.2.3");
    }

    @Test
    void the_headless_service_lists_nodes_before_they_are_ready() {
        Service headless = service("shop-nodes");

        assertThat(headless.getSpec().getClusterIP()).isEqualTo("None");
        assertThat(headless.getSpec().getPublishNotReadyAddresses()).isTrue();
        assertThat(settings.network().address().port()).isEqualTo(targetOf(headless));
    }

    @Test
    void a_majority_survives_a_drain_and_unready_pods_do_not_block_one() {
        int staying = deployment.getReplicas()
                - budget().getSpec().getMaxUnavailable().getIntVal();

        assertThat(staying).isGreaterThan(deployment.getReplicas() / 2);
        assertThat(budget().getSpec().getUnhealthyPodEvictionPolicy()).isEqualTo("AlwaysAllow");
    }

    @Test
    void pods_are_spread_over_machines_and_zones() {
        assertThat(manifests.pod().getTopologySpreadConstraints())
                .extracting(spread -> spread.getTopologyKey() + " " + spread.getMaxSkew())
                .containsExactly("kubernetes.io/hostname 1", "topology.kubernetes.io/zone 1");
    }

    @Test
    void the_grace_period_leaves_ninety_seconds_after_the_pre_stop_delay() {
        long pause = container.getLifecycle().getPreStop().getSleep().getSeconds();

        assertThat(manifests.pod().getTerminationGracePeriodSeconds() - pause).isGreaterThanOrEqualTo(90);
    }

    @Test
    void probes_and_clients_use_the_ports_and_paths_that_the_node_serves() {
        List<Probe> probes = probes(container);

        assertThat(probes)
                .extracting(probe -> probe.getHttpGet().getPath())
                .containsExactly("/live", "/live", "/ready?exclude=journal-writable");
        assertThat(probes)
                .extracting(probe -> manifests.port(probe.getHttpGet().getPort()))
                .containsOnly(settings.web().port());
        assertThat(targetOf(service("shop"))).isEqualTo(settings.web().port());
        assertThat(settings.web().host()).isEqualTo("0.0.0.0");
        assertThat(settings.web().names()).contains("shop", "shop.default.svc.cluster.local");
    }

    @Test
    void keys_and_token_are_mounted_as_files_that_update_with_their_secrets() {
        assertThat(List.of(
                        settings.network().tls().keyStore(),
                        settings.network().tls().trustStore(),
                        Path.of(environment.get("MUSTER_WEB_TOKEN_FILE"))))
                .allSatisfy(file -> {
                    VolumeMount mount = container.getVolumeMounts().stream()
                            .filter(each -> Path.of(each.getMountPath()).equals(file.getParent()))
                            .findFirst()
                            .orElseThrow();
                    assertThat(mount.getSubPath()).isNull();
                    assertThat(manifests.pod().getVolumes())
                            .anyMatch(volume -> volume.getName().equals(mount.getName()) && volume.getSecret() != null);
                });
    }

    @Test
    void hand_overs_have_a_writable_volume_that_outlives_the_container() throws IOException {
        for (Manifests variant : List.of(manifests, patched("cassandra"), patched("istio"), patched("spring-boot"))) {
            Path data = TestSettingsReader.read(variant.environment("10.1.2.3", "secret"))
                    .storage()
                    .data();

            assertThat(variant.container().getVolumeMounts())
                    .filteredOn(mount -> data.startsWith(mount.getMountPath()))
                    .singleElement()
                    .satisfies(mount -> {
                        assertThat(mount.getReadOnly()).isNotEqualTo(true);
                        assertThat(variant.pod().getVolumes())
                                .anyMatch(volume ->
                                        volume.getName().equals(mount.getName()) && volume.getEmptyDir() != null);
                    });
        }
    }

    @Test
    void the_store_is_postgresql_with_a_password_from_a_secret() {
        assertThat(settings.storage().store()).isEqualTo(NodeSettings.Storage.Store.POSTGRESQL);
        assertThat(environment).containsEntry("MUSTER_PERSISTENCE_POSTGRESQL_PASSWORD", "secret");
    }

    @Test
    void only_the_schema_step_creates_tables_and_it_uses_the_image_and_the_database_of_the_nodes() throws IOException {
        Container step = Manifests.schemaPod().getContainers().get(0);

        assertThat(environment).containsEntry("MUSTER_PERSISTENCE_POSTGRESQL_CREATE_SCHEMA", "off");
        assertThat(environment.get("MUSTER_PERSISTENCE_POSTGRESQL_URL")).contains("sslmode=verify-full");
        assertThat(step.getImage()).isEqualTo(container.getImage());
        assertThat(container.getEnv()).containsAll(step.getEnv());
        assertThat(container.getVolumeMounts()).containsAll(step.getVolumeMounts());
        assertThat(manifests.pod().getVolumes())
                .containsAll(Manifests.schemaPod().getVolumes());
    }

    @Test
    void the_pods_of_a_lost_machine_are_replaced_after_thirty_seconds() {
        assertThat(manifests.pod().getTolerations())
                .extracting(toleration -> toleration.getKey() + " " + toleration.getTolerationSeconds())
                .containsExactly("node.kubernetes.io/not-ready 30", "node.kubernetes.io/unreachable 30");
    }

    @Test
    void a_patch_keeps_the_pods_on_three_machines() throws IOException {
        assertThat(patched("three-machines").pod().getTopologySpreadConstraints())
                .extracting(spread -> spread.getWhenUnsatisfiable() + " " + spread.getMinDomains())
                .containsExactly("DoNotSchedule 3", "ScheduleAnyway null");
    }

    @Test
    void a_rollout_outlasts_the_startup_probe_of_a_spring_boot_service() throws IOException {
        Probe startup = patched("spring-boot").container().getStartupProbe();

        assertThat(deployment.getProgressDeadlineSeconds())
                .isGreaterThan(startup.getPeriodSeconds() * startup.getFailureThreshold());
    }

    @Test
    void the_cassandra_patch_replaces_postgresql_and_keeps_the_jvm_options() throws IOException {
        Map<String, String> variables = patched("cassandra").environment("10.1.2.3", "secret");

        assertThat(TestSettingsReader.read(variables).storage().store())
                .isEqualTo(NodeSettings.Storage.Store.CASSANDRA);
        assertThat(variables.keySet()).noneMatch(name -> name.contains("POSTGRESQL"));
        assertThat(variables.get("JDK_JAVA_OPTIONS")).startsWith(environment.get("JDK_JAVA_OPTIONS"));
    }

    @Test
    void service_link_variables_are_disabled_and_would_be_harmless() {
        environment.putAll(Map.of(
                "MUSTER_SERVICE_HOST", "10.96.0.7",
                "MUSTER_PORT_7355_TCP_PORT", "7355",
                "MUSTER_NODES_PORT", "tcp://10.96.0.7:7355"));

        assertThat(manifests.pod().getEnableServiceLinks()).isFalse();
        assertThat(TestSettingsReader.read(environment).network().address())
                .isEqualTo(settings.network().address());
    }

    @Test
    void a_spring_boot_service_is_probed_at_both_of_its_ports_without_a_node_web_server() throws IOException {
        Manifests boot = patched("spring-boot");
        Map<String, String> variables = boot.environment("10.1.2.3", "secret");

        assertThat(probes(boot.container()))
                .extracting(probe -> boot.port(probe.getHttpGet().getPort())
                        + probe.getHttpGet().getPath())
                .containsExactly("8081/actuator/health/liveness", "8081/actuator/health/liveness", "8080/readyz");
        assertThat(variables)
                .containsEntry("MANAGEMENT_ENDPOINT_HEALTH_PROBES_ADD_ADDITIONAL_PATHS", "true")
                .containsEntry("MANAGEMENT_SERVER_PORT", "8081")
                .containsEntry("SERVER_PORT", String.valueOf(targetOf(service("shop"))));
        assertThat(TestSettingsReader.read(variables).web().port()).isEqualTo(-1);
    }

    @Test
    void the_join_timeout_exceeds_the_kubelet_restart_backoff() {
        Duration longestCrashLoopBackOff = Duration.ofMinutes(5);

        assertThat(settings.network().joinTimeout()).isGreaterThan(longestCrashLoopBackOff.plusMinutes(1));
    }

    @Test
    void the_startup_probe_of_a_spring_boot_service_outlasts_the_join_timeout() throws IOException {
        Probe startup = patched("spring-boot").container().getStartupProbe();

        assertThat(Duration.ofSeconds(startup.getPeriodSeconds()).multipliedBy(startup.getFailureThreshold()))
                .isGreaterThan(settings.network().joinTimeout().plusMinutes(1));
    }

    @Test
    void ctl_finds_the_url_and_the_token_in_the_pod_of_a_spring_boot_service() throws IOException {
        Map<String, String> variables = patched("spring-boot").environment("10.1.2.3", "secret");

        assertThat(variables)
                .containsEntry("MUSTERCTL_URL", "http://127.0.0.1:" + variables.get("MANAGEMENT_SERVER_PORT"))
                .containsKey("MUSTER_WEB_TOKEN_FILE");
    }

    @Test
    void an_istio_sidecar_outlives_the_node_and_does_not_intercept_its_port() throws IOException {
        Manifests istio = patched("istio");
        String port = String.valueOf(TestSettingsReader.read(istio.environment("10.1.2.3", "secret"))
                .network()
                .address()
                .port());

        assertThat(istio.deployment().getSpec().getTemplate().getMetadata().getAnnotations())
                .containsEntry("sidecar.istio.io/nativeSidecar", "true")
                .containsEntry("traffic.sidecar.istio.io/excludeInboundPorts", port)
                .containsEntry("traffic.sidecar.istio.io/excludeOutboundPorts", port);
    }

    @Test
    void an_istio_sidecar_lets_the_schema_job_complete() throws IOException {
        assertThat(Manifests.schemaTemplate().getMetadata().getAnnotations())
                .containsEntry("sidecar.istio.io/nativeSidecar", "true");
    }

    @Test
    void no_local_volume_keeps_the_autoscaler_from_removing_a_machine() {
        String evictable = manifests
                .deployment()
                .getSpec()
                .getTemplate()
                .getMetadata()
                .getAnnotations()
                .get("cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes");

        assertThat(manifests.pod().getVolumes())
                .filteredOn(volume -> volume.getEmptyDir() != null)
                .map(volume -> volume.getName())
                .containsExactlyInAnyOrder(evictable.split(",", -1));
    }

    private Manifests patched(String name) throws IOException {
        return manifests.patched(Manifests.FOLDER.resolve("patches/" + name + ".yaml"));
    }

    private static List<Probe> probes(Container container) {
        return List.of(container.getStartupProbe(), container.getLivenessProbe(), container.getReadinessProbe());
    }

    private int targetOf(Service service) {
        IntOrString target = service.getSpec().getPorts().get(0).getTargetPort();
        return manifests.port(target);
    }

    private Service service(String name) {
        return manifests.all(Service.class).stream()
                .filter(service -> service.getMetadata().getName().equals(name))
                .findFirst()
                .orElseThrow();
    }

    private PodDisruptionBudget budget() {
        return manifests.all(PodDisruptionBudget.class).get(0);
    }
}
