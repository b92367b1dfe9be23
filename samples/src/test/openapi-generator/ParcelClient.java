import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.openapitools.client.ApiClient;
import org.openapitools.client.ApiException;
import org.openapitools.client.api.ParcelApi;
import org.openapitools.client.model.*;

/** Calls the next release of Parcels through the client that was generated from the first. */
public class ParcelClient {
    public static void main(String[] arguments) throws Exception {
        ParcelApi api = new ParcelApi(new ApiClient().setBasePath(System.getenv("API_URL")));

        try {
            api.parcelLocate("java", null, null, null, null, null, null);
            throw new AssertionError("the request was not rejected");
        } catch (ApiException rejected) {
            expect(409, Problem.fromJson(rejected.getResponseBody()).getStatus());
        }
        expect(
                "urn:muster:problem:later",
                Problem.fromJson(System.getenv("LATER_PROBLEM")).getType());

        ParcelScanInput scan = new ParcelScanInput()
                .stage(ParcelStageInput.SENT)
                .place(new ParcelPlaceInput(new ParcelLockerInput()
                        .atType(ParcelLockerInput.AtTypeEnum.LOCKER)
                        .number(7)));
        String firstTried = Instant.now().toString();
        api.parcelScan("java", scan, "key", firstTried, null, null, null);
        ParcelStatus status = api.parcelScan("java", scan, "key", firstTried, null, null, null);

        expect(1L, status.getScans().getLong());
        expect("post", status.getAdditionalProperty("carrier"));
        expect("LOST", status.getStage());
        expect("LOST", status.getNext());
        expect(List.of("SENT", "LOST"), status.getHistory());
        expect(3, status.getHours().get("LOST"));
        expect(null, status.getOrigin());
        expect(7, status.getRoute().get(0).getParcelLocker().getNumber());
        expect("Oak", status.getRoute().get(1).getParcelDoor().getStreet());
        expect("SOUTH", status.getRoute().get(2).getParcelDepotVariant().getValue());
        expect("Neighbor", status.getRoute().get(3).getParcelPlaceUnrecognized().getAtType());
        expect("Neighbor", status.getTarget().getParcelPlaceUnrecognized().getAtType());
        ParcelPlace place = api.parcelLocate("java", null, null, null, null, null, null);
        expect("Neighbor", place.getParcelPlaceUnrecognized().getAtType());
    }

    private static void expect(Object expected, Object actual) {
        if (!Objects.equals(expected, actual)) {
            throw new AssertionError("expected " + expected + ", was " + actual);
        }
    }
}
