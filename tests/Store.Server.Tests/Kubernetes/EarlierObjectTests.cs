using System.Net;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Store.Kubernetes.Api;
using Store.Kubernetes.Objects;
using Store.Kubernetes.Undo;
using Store.Protocol.Mvccpb;
using Store.State.History;
using Xunit;
using static Store.Server.Tests.KubernetesStoreTestBase;

namespace Store.Server.Tests;

/// <summary>
/// Tests the decisions of a Kubernetes restore that need no API server. The JSON in these tests uses single quotes.
/// </summary>
[Tier2]
public sealed class EarlierObjectTests
{
    const string ApiService = "apiregistration.k8s.io/apiservices/v1.example.com";
    const string Terminating = "'deletionTimestamp':'2027-01-01T00:00:00Z'";
    const string Bound =
        "'spec':{'claimRef':{'namespace':'shop','name':'a','uid':'old'},'persistentVolumeReclaimPolicy'";

    [Theory]
    [InlineData("pods/shop/a", "'ownerReferences':[{'kind':'ReplicaSet','controller':true}]", true)]
    [InlineData("pods/shop/a", "", false)]
    [InlineData("jobs/shop/a", "'ownerReferences':[{'kind':'CronJob','controller':true}]", true)]
    [InlineData("secrets/shop/a", "'ownerReferences':[{'kind':'Database','controller':true}]", false)]
    [InlineData("configmaps/shop/a", "'ownerReferences':[{'apiVersion':'v1','kind':'Pod'}]", false)]
    [InlineData("services/endpoints/shop/a", "'managedFields':[{'manager':'kube-controller-manager'}]", true)]
    [InlineData("services/endpoints/shop/a", "'managedFields':[{'manager':'kubectl'}]", false)]
    [InlineData("configmaps/shop/kube-root-ca.crt", "", true)]
    [InlineData("ipaddresses/10.0.0.1", "", true)]
    [InlineData(ApiService, "'labels':{'kube-aggregator.kubernetes.io/automanaged':'true'}", true)]
    [InlineData(ApiService, "", false)]
    public void Only_objects_that_Kubernetes_recreates_are_omitted(string key, string metadata, bool isOmitted) =>
        Assert.Equal(isOmitted, OmittedObjects.IsRuntimeState(Key(key), Stored(metadata)));

    [Theory]
    [InlineData("jobs/shop/a", "'status':{'conditions':[{'type':'Complete','status':'True'}]}", true)]
    [InlineData("jobs/shop/a", "'status':{'active':1}", false)]
    [InlineData("pods/shop/a", "'status':{'phase':'Succeeded'}", true)]
    [InlineData("persistentvolumes/a", "'spec':{'persistentVolumeReclaimPolicy':'Delete'}", true)]
    [InlineData("persistentvolumes/a", "'spec':{'persistentVolumeReclaimPolicy':'Retain'}", false)]
    public void Finished_work_and_deleted_disks_are_skipped(string key, string body, bool isSkipped)
    {
        var resource = Read("'annotations':{'pv.kubernetes.io/provisioned-by':'disks.example'}", body);
        Assert.Equal(isSkipped, OmittedObjects.ReasonToSkip(Key(key), resource) is not null);
    }

    [Theory]
    [InlineData(Bound + ":'Retain'}", null, "Rebind")]
    [InlineData(Bound + ":'Delete'}", "old", "Rebind")]
    [InlineData(Bound + ":'Delete'}", null, "empty")]
    [InlineData("'spec':{'claimRef':{'namespace':'bank','name':'a','uid':'other'}}", null, "empty")]
    [InlineData("'spec':{'claimRef':{'namespace':'shop','name':'a','uid':'other'}}", null, "empty")]
    [InlineData(null, null, "empty")]
    [InlineData("'spec':{'claimRef':{'namespace':'shop','name':'a'}}", null, null)]
    [InlineData("'spec':{}", null, null)]
    public void A_PVC_gets_its_volume_back_only_if_the_volume_belonged_to_it(
        string? volume,
        string? terminatingUid,
        string? expected
    )
    {
        const string Spec = "'spec':{'volumeName':'pv'}";
        var claim = new PlannedObject(Key("persistentvolumeclaims/shop/a"), ObjectAction.Create, [])
        {
            Restored = Stored("'uid':'old'", Spec),
            Current = terminatingUid is null ? null : Stored($"'uid':'{terminatingUid}'", Spec),
        };
        var step = VolumeBindings.Plan(
            claim,
            Key("persistentvolumes/pv"),
            volume is null ? null : Stored("", volume),
            7
        );
        Assert.Equal(expected, step.Select(each => each.DropsVolume ? "empty" : $"{each.Action}").SingleOrDefault());
    }

    [Fact]
    public void An_interrupted_restore_rebinds_the_volume_of_the_PVC_that_it_created()
    {
        var claim = new PlannedObject(Key("persistentvolumeclaims/shop/a"), ObjectAction.Exists, [])
        {
            Restored = Stored("'uid':'old'", "'spec':{'volumeName':'pv'}"),
            Current = Stored("'uid':'new'", "'spec':{'volumeName':'pv'}"),
        };
        var volume = Stored("", Bound + ":'Retain'}");
        Assert.Equal(
            ObjectAction.Rebind,
            VolumeBindings.Plan(claim, Key("persistentvolumes/pv"), volume, 7).Single().Action
        );
        Assert.Empty(
            VolumeBindings.Plan(claim with { Current = claim.Restored }, Key("persistentvolumes/pv"), volume, 7)
        );
    }

    [Theory]
    [InlineData(
        "jobs/shop/a",
        "'spec':{'selector':{'matchLabels':{'controller-uid':'old'}},"
            + "'template':{'metadata':{'labels':{'controller-uid':'old'}}}}"
    )]
    [InlineData("persistentvolumes/a", "'spec':{'claimRef':{'uid':'old'}}")]
    [InlineData("secrets/shop/a", "'type':'kubernetes.io/service-account-token','data':{'token':'old'}")]
    [InlineData("pods/shop/a", "'spec':{'nodeName':'old'},'status':{'podIP':'old'}")]
    public void Nothing_of_the_old_incarnation_is_sent(string key, string body)
    {
        var resource = Read("'uid':'old','ownerReferences':[{'uid':'old'}]", body);
        Assert.DoesNotContain(
            "old",
            ServerManagedFields.ForCreate(Key(key), resource).ToJsonString(),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("'managedFields':[{'fieldsV1':{'f:spec':{'f:clusterIP':{}}}}]", "nodePort 30080")]
    [InlineData(
        """'annotations':{'kubectl.kubernetes.io/last-applied-configuration':"""
            + """'{\'spec\':{\'ports\':[{\'port\':80,\'nodePort\':30080}]}}'}""",
        "clusterIP 10.96.0.10"
    )]
    [InlineData(
        "'annotations':{'kubectl.kubernetes.io/last-applied-configuration':'{'}",
        "clusterIP 10.96.0.10,nodePort 30080"
    )]
    public void Only_rejected_addresses_that_Kubernetes_had_allocated_are_given_up(string metadata, string expected)
    {
        var service = Read(
            metadata,
            "'spec':{'clusterIP':'10.96.0.10','ports':[{'port':80,'nodePort':30080},{'port':81,'nodePort':30081}]}"
        );
        var restored = new EarlierObject(Key("services/specs/shop/a"), new("v1", "services", "Service", true), service);
        var status = Json("{'details':{'causes':[{'field':'spec.clusterIPs'},{'field':'spec.ports[0].nodePort'}]}}");
        var response = new ApiResponse(HttpStatusCode.UnprocessableEntity, JsonNode.Parse(status.Span), []);
        var body = ServerManagedFields.ForCreate(restored.Key, service);
        Assert.Equal(expected, string.Join(',', ServiceAddresses.RemoveRejected(restored, body, response)));
    }

    [Theory]
    [InlineData("None", "example.com/v2")]
    [InlineData("Webhook", null)]
    public void A_custom_resource_of_an_unserved_version_follows_its_conversion_strategy(
        string strategy,
        string? expected
    )
    {
        var definition = Read(
            "",
            $"'spec':{{'conversion':{{'strategy':'{strategy}'}},"
                + "'versions':[{'name':'v1'},{'name':'v2','served':true}]}"
        );
        var thing = new JsonObject { ["apiVersion"] = "example.com/v1" };
        Assert.Equal(
            expected,
            ServedVersions.CustomType(Key("example.com/things/shop/a"), thing, definition)?.ApiVersion
        );
    }

    [Fact]
    public void An_object_whose_meaning_would_change_is_not_converted()
    {
        var type = new ApiType("policy/v1", "poddisruptionbudgets", "PodDisruptionBudget", IsNamespaced: true);
        EarlierObject? Convert(params (int, object)[] spec) =>
            EarlierObject.Read(
                Key("poddisruptionbudgets/shop/a"),
                type,
                Object("policy/v1beta1", type.Kind, (2, Message(spec)))
            );
        Assert.Equal("policy/v1", Convert((4, "AlwaysAllow"))!.Resource.Text("apiVersion"));
        Assert.Null(Convert((2, Message())));
        Assert.Null(Convert((99, "from a later version")));
    }

    [Fact]
    public void Unknown_fields_and_kinds_are_sent_as_protobuf_without_loss()
    {
        var handler = Message((2, Message((2, Message((1, 1L), (3, "web"))))), (98, "inside an inline message"));
        var container = Message(
            (1, "main"),
            (8, Message((1, Entry("cpu", Message((1, "1")))))),
            (11, Message((1, handler), (2, 5L))),
            (99, 0L)
        );
        (string Kind, ByteString Spec)[] objects = [("Pod", Message((2, container), (4, -1L))), ("Novelty", container)];
        foreach (var (kind, spec) in objects)
        {
            var stored = Object("v1", kind, (1, Metadata("a")), (2, spec));
            var restored = EarlierObject.Read(Key("pods/default/a"), new("v1", "pods", kind, true), stored)!;
            var request = restored.Request(HttpMethod.Post, restored.Resource, user: null);
            Assert.Equal(KubernetesEncoder.ContentType, request.ContentType);
            Assert.Equal(stored.ToByteArray(), request.Body);
        }
    }

    [Theory]
    [InlineData("shop", "..")]
    [InlineData("..", "a")]
    [InlineData("shop", "a/status")]
    [InlineData("shop", "%2e%2e")]
    [InlineData(null, "a")]
    public void A_name_cannot_change_the_URL(string? space, string name)
    {
        var type = new ApiType("v1", "secrets", "Secret", IsNamespaced: true);
        Assert.Throws<Protocol.ConfigurationException>(() => type.ObjectPath(space, name));
        Assert.Equal("/api/v1/namespaces/shop/secrets/a%3Fb%23c", type.ObjectPath("shop", "a?b#c"));
    }

    [Fact]
    public void An_encrypted_pod_is_not_assumed_to_have_a_controller() =>
        Assert.False(OmittedObjects.IsRuntimeState(Key("pods/shop/a"), Json("k8s:enc:aesgcm:v1:one:")));

    [Theory]
    [InlineData("rbac.authorization.k8s.io/v1", "clusterroles", "a", "role", true)]
    [InlineData("rbac.authorization.k8s.io/v1", "clusterroles", "a", "map", false)]
    [InlineData("rbac.authorization.k8s.io/v1", "clusterroles", "victim", "role", false)]
    [InlineData("rbac.authorization.k8s.io/v1", "clusterrolebindings", "a", "role", false)]
    [InlineData("example.com/v1", "clusterroles", "a", "role", false)]
    public void An_old_UID_identifies_only_the_object_that_had_it(
        string version,
        string plural,
        string name,
        string uid,
        bool expected
    )
    {
        var owners = new OwnerIndex();
        owners.Add(Key("clusterroles/a"), "role");
        owners.Add(Key("configmaps/shop/a"), "map");
        var type = new ApiType(version, plural, "Object", IsNamespaced: false);
        Assert.Equal(expected, owners.Proves(new(version, "Object", name, uid), type, Key("secrets/shop/dependent")));
    }

    [Fact]
    public void An_owner_is_recognized_without_its_UID_and_its_CRD()
    {
        var owners = new OwnerIndex();
        owners.Add(Key("example.com/things/shop/a"), uid: null);
        owners.Add(Key("secrets/shop/a"), uid: null);
        Assert.NotNull(owners.Find(new("example.com/v1", "Thing", "a", "1"), Key("secrets/shop/b")));
        Assert.Null(owners.Find(new("example.com/v1", "Thing", "a", "1"), Key("secrets/bank/b")));
        Assert.NotNull(owners.Find(new("v1", "Secret", "a", "1"), Key("secrets/shop/b")));
        Assert.Null(owners.Find(new("v1", "ConfigMap", "a", "1"), Key("secrets/shop/b")));
    }

    [Theory]
    [InlineData(0, 10, 10, false, true, false)] // It is untouched after an interruption.
    [InlineData(5, 5, 10, false, true, false)]
    [InlineData(0, 10, 11, true, true, false)] // A watcher has patched it.
    [InlineData(5, 5, 11, true, true, true)]
    [InlineData(0, 10, 11, false, false, true)] // A user may have edited it since the interruption.
    [InlineData(5, 0, 0, true, true, false)] // The garbage collector has deleted it.
    [InlineData(5, 0, 0, false, false, false)]
    [InlineData(0, 12, 12, true, false, false)] // Another client has created its own object.
    [InlineData(5, 12, 12, true, false, true)]
    public void A_temporary_write_is_rolled_back_or_reported(
        long previous,
        long created,
        long modified,
        bool isRecent,
        bool rollsBack,
        bool isConflict
    )
    {
        var current = created == 0 ? null : new KeyValue { CreateRevision = created, ModRevision = modified };
        Assert.Equal(
            (rollsBack, isConflict),
            TemporaryWrites.Decide(new() { ModRevision = previous }, written: 10, current, isRecent)
        );
    }

    [Theory]
    [InlineData("persistentvolumes/a", "'uid':'1','finalizers':['kubernetes.io/pv-protection']", "Bound", true)]
    [InlineData("persistentvolumes/a", "'uid':'1','finalizers':['kubernetes.io/pv-protection']", "Released", false)]
    [InlineData("persistentvolumes/a", "'uid':'2','finalizers':['kubernetes.io/pv-protection']", "Bound", false)]
    [InlineData("persistentvolumes/a", "'uid':'1','finalizers':['example.com/cleanup']", "Bound", false)]
    [InlineData("configmaps/shop/a", "'uid':'1','finalizers':['kubernetes.io/pv-protection']", "Bound", false)]
    public void A_deletion_is_canceled_only_while_Kubernetes_protects_the_volume(
        string key,
        string metadata,
        string phase,
        bool expected
    )
    {
        var live = Read($"{Terminating},{metadata}", $"'status':{{'phase':'{phase}'}}");
        Assert.Equal(expected, PendingDeletions.CanCancel(Key(key), Read("'uid':'1'", "'spec':{}"), live));
    }

    [Fact]
    public void Canceling_a_deletion_restores_the_finalizers_and_keeps_later_changes()
    {
        var old = Read("'finalizers':['a','b']", $"{Bound}:'Delete'}}");
        var live = Stored(
            $"{Terminating},'deletionGracePeriodSeconds':0,'finalizers':['b','c']",
            $"{Bound}:'Retain'}}"
        );

        var canceled = KubernetesObject.Read(PendingDeletions.WithoutDeletion(live, old)!);

        Assert.Equal($"{Read("'finalizers':['a','b','c']", $"{Bound}:'Retain'}}")}", $"{canceled}");
    }

    static KubernetesKey Key(string key) => KubernetesKey.Under("/", "/" + key)!;

    static JsonObject Read(string metadata, string body) => KubernetesObject.Read(Stored(metadata, body))!;

    static ByteString Stored(string metadata, string body = "'spec':{}") =>
        Json($"{{'apiVersion':'v1','kind':'Object','metadata':{{{metadata}}},{body}}}");

    static ByteString Json(string text) => ByteString.CopyFromUtf8(text.Replace('\'', '"'));
}
