using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Operator.Controller.KubernetesApi;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Installs the chart's admission policies for a new namespace. The operator's ServiceAccount has all permissions in
/// that namespace, so only the policies can reject its requests.
/// </summary>
sealed class InstalledPolicies(ControlPlane plane) : IAsyncDisposable
{
    const string Account = "operator";

    public string Namespace { get; } = $"policy-{Guid.NewGuid():n}"[..16];

    /// <summary>The path of a kubeconfig file that contains the ServiceAccount's token.</summary>
    public string KubeConfig { get; } = Path.GetTempFileName();

    public KubeApi AsOperator { get; private set; } = null!;

    public async Task InstallAsync(string values)
    {
        await plane.Client.CoreV1.CreateNamespaceAsync(new V1Namespace { Metadata = new() { Name = Namespace } });
        var (code, output) = await Helm.RunAsync(
            "install",
            Namespace,
            Repository.At("charts", "store-operator"),
            $"--namespace={Namespace}",
            $"--set=crds.enabled=false,rbac.create=false,serviceAccount.name={Account},image.tag=nowhere,{values}",
            $@"--set=admissionPolicies.tenants.namespaceSelector.matchLabels.kubernetes\.io/metadata\.name={Namespace}"
        );
        Assert.True(code == 0, output);
        await plane.Client.RbacAuthorizationV1.CreateNamespacedRoleBindingAsync(
            Yaml.Read<V1RoleBinding>(
                $$"""
                metadata: {name: everything}
                roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin}
                subjects: [{kind: ServiceAccount, name: {{Account}}, namespace: {{Namespace}}}]
                """
            ),
            Namespace
        );
        var request = new Authenticationv1TokenRequest { Spec = new V1TokenRequestSpec { Audiences = [] } };
        var token = await plane.Client.CoreV1.CreateNamespacedServiceAccountTokenAsync(request, Account, Namespace);
        var config = Yaml.Read<JsonObject>(
            await File.ReadAllTextAsync(Environment.GetEnvironmentVariable("KUBECONFIG")!)
        );
        foreach (var user in config["users"]!.AsArray())
            user!["user"] = new JsonObject { ["token"] = token.Status.Token };
        await File.WriteAllTextAsync(KubeConfig, config.ToJsonString());
        AsOperator = KubeApi.Connect(KubernetesClientConfiguration.BuildConfigFromConfigFile(KubeConfig));
    }

    /// <summary>Configures Pod Security Admission to enforce the restricted profile in the namespace.</summary>
    public Task RestrictAsync() =>
        plane.Client.CoreV1.PatchNamespaceAsync(
            new V1Patch(
                """{"metadata":{"labels":{"pod-security.kubernetes.io/enforce":"restricted"}}}""",
                V1Patch.PatchType.MergePatch
            ),
            Namespace
        );

    public async ValueTask DisposeAsync()
    {
        File.Delete(KubeConfig);
        await Helm.RunAsync("uninstall", Namespace, $"--namespace={Namespace}");
        await plane.Client.CoreV1.DeleteNamespaceAsync(Namespace);
    }
}
