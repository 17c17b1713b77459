using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Xunit;

namespace Kubernetes.Tests;

/// <summary>
/// Tests specs that depend on something that is missing in Kubernetes. The operator must report each problem in a
/// condition within 30 s and also in an event. It must then wait without further writes.
/// All cases run concurrently. The quota case runs in a namespace that allows no pods. The TLS cases run in a namespace
/// in which the operator may read cert-manager Certificates.
/// </summary>
[Collection<KubernetesInstallation>]
public sealed class KubernetesBadInputTests(ITestOutputHelper output)
{
    const string Namespace = "bad-input";
    static readonly string[] Namespaces = [Namespace, $"{Namespace}-quota", $"{Namespace}-tls"];

    static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The test cases. Each case has the expected reason, the substrings that the message must contain, and the fields
    /// to add to the spec of a small single-member cluster.
    /// </summary>
    static readonly (string Name, string Reason, string[] MessageParts, string Spec)[] Cases =
    [
        (
            "no-settings",
            "MountFailed",
            ["configmap \"keys\" not found"],
            """
            {"podTemplate": {"spec": {
              "volumes": [{"name": "keys", "configMap": {"name": "keys"}}],
              "containers": [{"name": "store", "volumeMounts": [{"name": "keys", "mountPath": "/extra/keys"}]}]
            }}}
            """
        ),
        (
            "no-class",
            "ProvisioningFailed",
            ["\"none\" not found"],
            """
            {"storage": {"size": "1Gi", "storageClassName": "none", "retentionPolicy": {"whenDeleted": "Delete"}}}
            """
        ),
        ("no-quota", "PodRejected", ["exceeded quota: none"], "{}"),
        (
            "no-image",
            "ImagePullFailed",
            ["registry.invalid/store:none"],
            """{"image": "registry.invalid/store:none"}"""
        ),
        ("no-root", "RootSecretMissing", ["Secret keys"], """{"auth": {"rootSecretRef": {"name": "keys"} } }"""),
        (
            "tls-missing",
            "SecretMissing",
            ["Secret missing", "spec.tls.peer.issuer.provided"],
            SpecWithProvidedSecret("missing")
        ),
        ("tls-expired", "CertificateExpired", ["Secret expired"], SpecWithProvidedSecret("expired")),
        ("tls-foreign", "CertificateUntrusted", ["Secret foreign", "ca.crt"], SpecWithProvidedSecret("foreign")),
        (
            "tls-unmanaged",
            "CertManagerMissing",
            ["cert-manager"],
            """{"tls": {"peer": {"issuer": {"certManager": {"issuerRef": {"name": "corporate"} } } } } }"""
        ),
    ];

    static string SpecWithProvidedSecret(string secret) =>
        $$"""{"tls": {"peer": {"issuer": {"provided": {"memberSecretRef": {"name": "{{secret}}"} } } } } }""";

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    [Soak(Shard.KubernetesOperator)]
    public async Task A_missing_dependency_is_reported_within_30_seconds_and_causes_no_further_writes()
    {
        await Kubectl.RunAsync(["delete", "namespace", .. Namespaces, "--ignore-not-found", "--timeout=110s"]);
        foreach (var space in Namespaces)
            await StrictNamespace.CreateAsync(space);
        try
        {
            await GrantCertificateAccessAsync($"{Namespace}-tls");
            await CreateSecretsAsync($"{Namespace}-tls");
            await Kubectl.RunAsync("create", "quota", "none", "--hard=pods=0", "-n", NamespaceOf("no-quota"));
            foreach (var (name, _, _, spec) in Cases)
                await ApplyAsync(name, spec);
            foreach (var (name, reason, messageParts, _) in Cases)
            {
                var status = await StoreClusterFixture.UntilAsync(
                    $"reason {reason} on {name}",
                    status => HasCondition(status, reason, messageParts),
                    name,
                    NamespaceOf(name),
                    WaitTimeout
                );
                Assert.Equal("False", StoreClusterFixture.Condition(status, "Ready"));
                await WaitForEventAsync(NamespaceOf(name), name, reason);
            }

            await WaitUntilIdleAsync();
        }
        finally
        {
            await Kubectl.RunAsync(["delete", "namespace", .. Namespaces, "--wait=false"]);
        }
    }

    /// <summary>
    /// Grants the operator the same permissions as the chart's rbac.certManager value. cert-manager itself is not
    /// installed.
    /// </summary>
    static async Task GrantCertificateAccessAsync(string space)
    {
        await Kubectl.ApplyAsync(
            $$"""
            apiVersion: rbac.authorization.k8s.io/v1
            kind: Role
            metadata: {name: certificates, namespace: {{space}}}
            rules:
            - apiGroups: [cert-manager.io]
              resources: [certificates]
              verbs: [get, list, create, patch, delete]
            """
        );
        await Kubectl.RunAsync(
            "create",
            "rolebinding",
            "certificates",
            "--role=certificates",
            "--serviceaccount=store-system:store-operator",
            "-n",
            space
        );
    }

    /// <summary>
    /// Creates two Secrets whose certificates have the correct names and keys. One certificate has expired, and the
    /// other is signed by a CA that the members do not trust.
    /// </summary>
    static async Task CreateSecretsAsync(string space)
    {
        using TestCA corporate = new("corporate"),
            other = new("other");
        using var expired = corporate.Sign("expired", TimeSpan.FromHours(-1), $"*.tls-expired-peers.{space}.svc");
        using var foreign = other.Sign("foreign", validFor: null, $"*.tls-foreign-peers.{space}.svc");
        foreach (
            var (name, certificate) in (IEnumerable<(string, X509Certificate2)>)
                [("expired", expired), ("foreign", foreign)]
        )
        {
            var data = new Dictionary<string, string>
            {
                ["tls.crt"] = certificate.ExportCertificatePem(),
                ["tls.key"] = certificate.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem(),
                ["ca.crt"] = corporate.Pem,
            };
            await Kubectl.ApplyAsync(
                JsonSerializer.Serialize(
                    new
                    {
                        apiVersion = "v1",
                        kind = "Secret",
                        metadata = new { name, @namespace = space },
                        stringData = data,
                    }
                )
            );
        }
    }

    /// <summary>
    /// Waits until the operator stops writing. The kubelet changes its error message between retries of an image pull,
    /// but the StoreCluster status must still stop changing.
    /// </summary>
    async Task WaitUntilIdleAsync()
    {
        var deadline = DateTime.UtcNow + TimeSpan.FromMinutes(3);
        for (var before = await VersionsAsync(); ; )
        {
            await Task.Delay(TimeSpan.FromSeconds(20), Cancellation);
            var now = await VersionsAsync();
            if (now == before)
                return;
            output.WriteLine($"{before}\n -> {now}");
            Assert.True(DateTime.UtcNow < deadline, $"the operator is still writing: {now}");
            before = now;
        }
    }

    /// <summary>
    /// Returns the resource versions of the objects that the operator writes, and the number of its events.
    /// </summary>
    static async Task<string> VersionsAsync()
    {
        const string versions = "jsonpath={range .items[*]}{.kind}/{.metadata.name}@{.metadata.resourceVersion} {end}";
        var all = "";
        foreach (var space in Namespaces)
        {
            all += await Kubectl.RunAsync(
                "get",
                "storeclusters,statefulsets,services,poddisruptionbudgets",
                "-n",
                space,
                "-o",
                versions
            );
            var events = await Kubectl.RunAsync(
                "get",
                "events",
                "-n",
                space,
                "--field-selector",
                "involvedObject.kind=StoreCluster",
                "-o",
                "name"
            );
            all += $"{events.Split('\n', StringSplitOptions.RemoveEmptyEntries).Length} events ";
        }
        return all;
    }

    internal static async Task WaitForEventAsync(string @namespace, string name, string reason)
    {
        // A pod failure is reported as a warning only after its grace period, which is up to a minute in these tests.
        var deadline = DateTime.UtcNow + TimeSpan.FromSeconds(90);
        while (
            (
                await Kubectl.RunAsync(
                    "get",
                    "events",
                    "-n",
                    @namespace,
                    "--field-selector",
                    $"involvedObject.name={name},reason={reason}",
                    "-o",
                    "name"
                )
            )
                .Trim()
                .Length == 0
        )
            Assert.True(DateTime.UtcNow < deadline, $"no {reason} event for {name}");
    }

    static string NamespaceOf(string name) =>
        name == "no-quota" ? $"{Namespace}-quota"
        : name.StartsWith("tls-", StringComparison.Ordinal) ? $"{Namespace}-tls"
        : Namespace;

    static async Task ApplyAsync(string name, string spec)
    {
        var desired = JsonSerializer.Deserialize<Dictionary<string, object>>(spec)!;
        desired["replicas"] = 1;
        desired.TryAdd("storage", new { size = "1Gi", retentionPolicy = new { whenDeleted = "Delete" } });
        await Kubectl.ApplyAsync(
            JsonSerializer.Serialize(
                new
                {
                    apiVersion = "storecluster.io/v1beta1",
                    kind = "StoreCluster",
                    metadata = new { name, @namespace = NamespaceOf(name) },
                    spec = desired,
                }
            )
        );
    }

    static bool HasCondition(JsonElement status, string reason, string[] messageParts) =>
        status.TryGetProperty("conditions", out var conditions)
        && conditions
            .EnumerateArray()
            .Any(condition =>
                condition.GetProperty("reason").GetString() == reason
                && messageParts.All(part =>
                    condition.GetProperty("message").GetString()!.Contains(part, StringComparison.Ordinal)
                )
            );
}
