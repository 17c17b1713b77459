using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Controller.KubernetesApi;
using Operator.Core;
using Operator.Core.Model;
using Operator.Core.Restore;
using Operator.Core.Upgrade;
using Operator.Core.Workload;
using Xunit;

namespace Operator.Tests;

/// <summary>Tests the chart's admission policies and Pod Security Admission on a real API server.</summary>
[Collection<ControlPlaneTests>]
[Tier2]
public sealed class KubernetesPolicyTests(ControlPlane plane)
{
    const string ForOperator = "admissionPolicies.operator.enabled=true";
    const string ClusterLabel = "labels: {storecluster.io/cluster: a}";
    const string Backups = "backup: {target: {volume: {claimName: a}}, unencrypted: true}";

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>Pod templates that each violate one rule of the restricted Pod Security profile.</summary>
    static readonly string[] Unrestricted =
    [
        "hostNetwork: true",
        "hostPID: true",
        "hostIPC: true",
        "volumes: [{name: a, hostPath: {path: /}}]",
        "volumes: [{name: a, nfs: {server: a, path: /}}]",
        "securityContext: {runAsUser: 0}",
        "securityContext: {runAsNonRoot: false}",
        "securityContext: {seccompProfile: {type: Unconfined}}",
        "securityContext: {seLinuxOptions: {type: spc_t}}",
        "securityContext: {sysctls: [{name: kernel.msgmax, value: '1'}]}",
        "containers: [{name: store, ports: [{containerPort: 80, hostPort: 80}]}]",
        "containers: [{name: store, securityContext: {privileged: true, allowPrivilegeEscalation: true}}]",
        "containers: [{name: store, securityContext: {capabilities: {add: [SYS_ADMIN]}}}]",
        "containers: [{name: store, securityContext: {capabilities: {drop: [NET_RAW]}}}]",
        "containers: [{name: store, securityContext: {seLinuxOptions: {user: system_u}}}]",
        "initContainers: [{name: a, image: a, securityContext: {capabilities: {drop: [ALL]}}}]",
    ];

    [Fact]
    public async Task The_operator_token_can_create_only_pods_that_meet_the_restricted_Pod_Security_profile()
    {
        await using var policies = new InstalledPolicies(plane);
        await policies.InstallAsync(ForOperator);
        await UntilRejectedAsync(policies.AsOperator, Member(policies, Template(Unrestricted[0])));
        string[] allowed =
        [
            "replicas: 1",
            $"{Backups}, bootstrap: {{restore: {{from: {{volume: {{claimName: b}} }} }} }}",
            "shadow: {endpoints: ['https://a:2379'], credentialsSecretRef: {name: a}}",
            Template("initContainers: [{name: proxy, image: a, restartPolicy: Always}]"),
        ];
        await AssertVerdictsAsync(policies.AsOperator, set => set, "restricted profile");
        await AssertVerdictsAsync(policies.AsOperator, PodOf, "restricted profile");

        await policies.RestrictAsync();
        await UntilRejectedAsync(plane.Api, PodOf(Member(policies, Template(Unrestricted[0]))));
        await AssertVerdictsAsync(plane.Api, PodOf, "violates PodSecurity");

        async Task AssertVerdictsAsync<T>(KubeApi api, Func<V1StatefulSet, T> of, string expectedText)
            where T : class, IKubernetesObject<V1ObjectMeta>
        {
            foreach (var spec in allowed)
                await AssertAsync(api, of(Member(policies, spec)), rejected: null);
            foreach (var template in Unrestricted)
                await AssertAsync(api, of(Member(policies, Template(template))), expectedText);
        }
    }

    [Fact]
    public async Task The_operator_token_cannot_take_over_the_traffic_credentials_or_objects_of_other_workloads()
    {
        await using var policies = new InstalledPolicies(plane);
        await policies.InstallAsync(ForOperator);
        var api = policies.AsOperator;
        T Object<T>(string body, string metadata = ClusterLabel) =>
            Yaml.Read<T>($"{{metadata: {{name: a, namespace: {policies.Namespace}, {metadata}}}, {body}}}");
        V1Service Service(string spec, string selector = "storecluster.io/cluster") =>
            Object<V1Service>($"spec: {{ports: [{{port: 1}}], selector: {{{selector}: a}}, {spec}}}");

        var tokens = Member(policies, Template("automountServiceAccountToken: true"));
        await UntilRejectedAsync(api, tokens);
        await AssertAsync(api, tokens, "ServiceAccount credentials");
        await UntilRejectedAsync(api, Service("externalIPs: [192.0.2.1]"));
        await AssertAsync(api, Service("type: ClusterIP"), rejected: null);
        await AssertAsync(api, Service("externalIPs: [192.0.2.1]"), "externalIPs");
        await AssertAsync(api, Service("type: ExternalName, externalName: a.example"), "externalName");
        const string alias = "type: ExternalName, externalName: shared.stores.svc.cluster.local";
        await AssertAsync(api, Service(alias), "externalName");
        var tenant = Service(alias);
        tenant.Metadata.Name = "shop-tenant";
        await AssertAsync(api, tenant, rejected: null);
        await AssertAsync(api, Service("type: NodePort", selector: "app"), "only select members");
        await AssertAsync(
            api,
            Object<V1NetworkPolicy>("spec: {podSelector: {}, ingress: [{}]}"),
            "only select members"
        );
        await AssertAsync(api, Object<V1Secret>("type: bootstrap.kubernetes.io/token"), "Secrets of this type");
        await AssertAsync(
            api,
            Member(
                policies,
                Template("volumes: [{name: a, projected: {sources: [{serviceAccountToken: {path: a}}]}}]")
            ),
            "ServiceAccount credentials"
        );
        var set = Member(policies, "replicas: 1");
        Assert.Contains("only as a dry run", $"{(await api.CreateAsync(PodOf(set), Cancellation)).Error}");
        set.Spec.VolumeClaimTemplates[0].Spec.VolumeName = "of-another-namespace";
        await AssertAsync(api, set, "existing PersistentVolume");

        var foreign = (
            await plane.Api.CreateAsync(Object<V1Secret>("type: Opaque", "labels: {}"), Cancellation)
        ).Value!;
        var key = new ObjectKey(policies.Namespace, "a");
        var labels = new Fields { ["metadata"] = new Fields { ["labels"] = Labels.ForCluster("a") } };
        Assert.Contains(
            "storecluster.io label",
            $"{(await api.MergePatchAsync<V1Secret>(key, labels, Cancellation)).Error}"
        );
        Assert.Contains(
            "storecluster.io label",
            $"{await api.DeleteAsync<V1Secret>(key, foreign.Uid(), Cancellation)}"
        );
    }

    [Fact]
    public async Task The_operator_token_can_check_the_backups_of_a_restore_in_a_pod_without_API_credentials()
    {
        await using var policies = new InstalledPolicies(plane);
        await policies.InstallAsync(ForOperator);
        await UntilRejectedAsync(policies.AsOperator, Member(policies, Template(Unrestricted[0])));
        var restore = new StoreRestore
        {
            Metadata = new() { Name = "back", Uid = "1" },
            Spec = new(),
        };
        var source = new RestoreSpec { From = new() { S3 = new() { Bucket = "backups" } } };
        var pod = SourceCheck.Build(new World().Bootstrapped(1).View(), restore, source);
        (pod.Metadata.NamespaceProperty, pod.Metadata.OwnerReferences) = (policies.Namespace, null);

        Assert.Null((await policies.AsOperator.CreateAsync(pod, Cancellation)).Error);
        (pod.Metadata.Name, pod.Spec.AutomountServiceAccountToken) = ("restore-check-2", true);
        Assert.Contains(
            "ServiceAccount credentials",
            $"{(await policies.AsOperator.CreateAsync(pod, Cancellation)).Error}"
        );
    }

    [Fact]
    public async Task The_operator_token_can_check_an_image_in_a_namespace_with_restricted_Pod_Security()
    {
        await using var policies = new InstalledPolicies(plane);
        await policies.InstallAsync(ForOperator);
        await policies.RestrictAsync();
        await UntilRejectedAsync(policies.AsOperator, Member(policies, Template(Unrestricted[0])));
        var pod = ImageCheckPod.Build(new World().Bootstrapped(1).View(), featureLevel: 1);
        (pod.Metadata.NamespaceProperty, pod.Metadata.OwnerReferences) = (policies.Namespace, null);

        var created = await policies.AsOperator.CreateAsync(pod, Cancellation);

        Assert.Null(created.Error);
        Assert.Null(
            await policies.AsOperator.DeleteAsync<V1Pod>(ObjectKey.Of(pod), created.Value!.Uid(), Cancellation)
        );
        pod.Metadata.Name = "other-image-check-1";
        Assert.Contains("only as a dry run", $"{(await policies.AsOperator.CreateAsync(pod, Cancellation)).Error}");
    }

    [Fact]
    public async Task A_platform_administrator_can_restrict_images_and_pod_templates()
    {
        await using var policies = new InstalledPolicies(plane);
        await policies.InstallAsync(
            "admissionPolicies.tenants.enabled=true,admissionPolicies.tenants.images={approved.example/*},"
                + "admissionPolicies.tenants.podFields={nodeSelector,containers}"
        );
        await UntilRejectedAsync(plane.Api, Cluster(policies, "image: other/store"));
        foreach (
            var (spec, rejected) in new (string, string?)[]
            {
                ("replicas: 3", null),
                ("image: 'localhost/store:2'", null),
                (
                    Template("nodeSelector: {a: b}, containers: [{name: store}, {name: a, image: approved.example/a}]"),
                    null
                ),
                ("image: localhost/store-fork", "image localhost/store-fork is not allowed"),
                ("image: approved.example.org/a", "is not allowed"),
                (Template("containers: [{name: a, image: other/a}]"), "image other/a is not allowed"),
                (Template("serviceAccountName: admin"), "spec.podTemplate.spec.serviceAccountName is not allowed"),
            }
        )
            await AssertAsync(plane.Api, Cluster(policies, spec), rejected);

        var key = new ObjectKey(policies.Namespace, "a");
        Assert.Null((await plane.Api.CreateAsync(Cluster(policies, "replicas: 3"), Cancellation)).Error);
        var change = new Fields { ["spec"] = new Fields { ["image"] = "other/store" } };
        Assert.Contains(
            "is not allowed",
            $"{(await plane.Api.MergePatchAsync<StoreCluster>(key, change, Cancellation)).Error}"
        );
    }

    [Fact]
    public async Task The_operator_works_under_its_policies_and_keeps_its_revisions_adoptable()
    {
        await using var policies = new InstalledPolicies(plane);
        await policies.InstallAsync(ForOperator);
        await policies.RestrictAsync();
        await UntilRejectedAsync(policies.AsOperator, Member(policies, Template(Unrestricted[0])));
        await using var process = Start(policies);
        var wanted = Cluster(policies, $"{Backups}, {Template("nodeSelector: {kubernetes.io/hostname: nowhere}")}");
        var key = new ObjectKey(policies.Namespace, "a");
        foreach (var _ in new[] { "created", "adopted after --cascade=orphan" })
        {
            var uid = (await plane.Api.CreateAsync(wanted, Cancellation)).Value!.Uid();
            await Wait.UntilAsync(
                async () =>
                {
                    var pods = await plane.Client.CoreV1.ListNamespacedPodAsync(
                        key.Namespace,
                        labelSelector: Labels.Member
                    );
                    var name = (await plane.Api.GetAsync<StoreCluster>(key, Cancellation))
                        .Value!
                        .Status
                        ?.AcceptedRevision;
                    var revision = await plane.Api.GetAsync<V1ControllerRevision>(
                        key with
                        {
                            Name = name ?? "a",
                        },
                        Cancellation
                    );
                    return pods.Items.Count > 0 && revision.Value?.GetController()?.Uid == uid ? null : process.Log;
                },
                TimeSpan.FromSeconds(60),
                "the cluster has a pod and owns the ControllerRevision in its status"
            );
            await plane.Client.CustomObjects.DeleteNamespacedCustomObjectAsync(
                "storecluster.io",
                "v1beta1",
                key.Namespace,
                "storeclusters",
                key.Name,
                propagationPolicy: "Orphan",
                cancellationToken: Cancellation
            );
            await Wait.UntilAsync(
                async () => (await plane.Api.GetAsync<StoreCluster>(key, Cancellation)).Value is null,
                TimeSpan.FromSeconds(90),
                "the cluster is deleted"
            );
        }

        Assert.DoesNotContain("ValidatingAdmissionPolicy", process.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_pod_that_Pod_Security_Admission_rejects_is_reported_in_status()
    {
        await using var policies = new InstalledPolicies(plane);
        await policies.InstallAsync("replicaCount=1");
        await policies.RestrictAsync();
        await using var process = Start(policies);
        Assert.Null((await plane.Api.CreateAsync(Cluster(policies, Template("hostPID: true")), Cancellation)).Error);
        await Wait.UntilAsync(
            async () =>
            {
                var read = await plane.Api.GetAsync<StoreCluster>(new ObjectKey(policies.Namespace, "a"), Cancellation);
                var ready = Conditions.Find(read.Value!.Status?.Conditions, ConditionTypes.Ready);
                return ready?.Message.Contains("hostPID=true", StringComparison.Ordinal) == true
                    ? null
                    : $"{ready?.Message}";
            },
            TimeSpan.FromSeconds(90),
            "the Ready condition reports the violation"
        );
    }

    static OperatorProcess Start(InstalledPolicies policies) =>
        new("one", policies.Namespace, KeyValuePair.Create("KUBECONFIG", (string?)policies.KubeConfig));

    static string Template(string pod) => $"podTemplate: {{spec: {{{pod}}} }}";

    static StoreCluster Cluster(InstalledPolicies policies, string spec) =>
        new()
        {
            Metadata = new V1ObjectMeta { Name = "a", NamespaceProperty = policies.Namespace },
            Spec = Yaml.Read<StoreClusterSpec>($"{{{spec}}}"),
        };

    static V1StatefulSet Member(InstalledPolicies policies, string spec)
    {
        var member = new MemberName("a", 1);
        var bootstrapMode = BootstrapMode.Seed(member, policies.Namespace);
        var set = MemberStatefulSet.Build(
            Planner.Features,
            Cluster(policies, spec),
            member,
            bootstrapMode,
            "token",
            World.Image
        );
        set.Metadata.OwnerReferences = null;
        return set;
    }

    static V1Pod PodOf(V1StatefulSet set) => PodDryRun.Pod(set);

    /// <summary>Waits until the object is rejected, because a new policy takes effect after a short delay.</summary>
    static Task UntilRejectedAsync<T>(KubeApi api, T item)
        where T : class, IKubernetesObject<V1ObjectMeta> =>
        Wait.UntilAsync(
            async () =>
                $"{await api.DryRunAsync(item, Cancellation)}" is var error
                && (error.Contains("denied request") || error.Contains("violates PodSecurity"))
                    ? null
                    : error,
            TimeSpan.FromSeconds(30),
            "the policy is in effect"
        );

    static async Task AssertAsync<T>(KubeApi api, T item, string? rejected)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        var error = await api.DryRunAsync(item, Cancellation);
        Assert.True(
            rejected is null ? error is null : $"{error}".Contains(rejected, StringComparison.Ordinal),
            $"expected {rejected ?? "no error"}, got \"{error}\" for {KubernetesJson.Serialize(item)}"
        );
    }
}
