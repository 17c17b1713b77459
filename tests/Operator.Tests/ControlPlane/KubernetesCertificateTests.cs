using System.Text.Json;
using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Controller.KubernetesApi;
using Operator.Core.Model;
using Operator.Core.Tls;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Runs the operator process with cert-manager Certificates on a real API server. The test simulates cert-manager, so
/// it controls when certificates are issued.
/// </summary>
[Collection<ControlPlaneTests>]
[Tier2]
public sealed class KubernetesCertificateTests(ControlPlane plane)
{
    const string Name = "signed";

    readonly ExternalCA ca = ExternalCA.Root(DateTime.UtcNow);

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    static StoreClusterSpec Spec
    {
        get
        {
            var issuer = new IssuerSpec
            {
                CertManager = new CertManagerSpec { IssuerRef = new CertManagerIssuer { Name = "corporate" } },
            };
            return new StoreClusterSpec
            {
                Replicas = 1,
                Tls = new TlsSpec
                {
                    Client = new ClientTlsSpec { Issuer = issuer },
                    Peer = new PeerTlsSpec { Issuer = issuer },
                },
                PodTemplate = new PodTemplateSpec
                {
                    Spec = new V1PodSpec
                    {
                        NodeSelector = new Dictionary<string, string> { ["kubernetes.io/hostname"] = "nowhere" },
                    },
                },
            };
        }
    }

    [Fact]
    public async Task Certificates_are_created_awaited_updated_and_deleted_with_their_StoreCluster()
    {
        await plane.DeleteLeftoverCrdAsync("certificates.cert-manager.io");
        await using var process = new OperatorProcess("one", plane.Namespace);
        var created = await plane.CreateAsync(Name, Spec);
        await WaitForConditionAsync("CertManagerMissing", "cert-manager");

        await plane.InstallCrdAsync(
            await File.ReadAllTextAsync(
                Repository.At("tests", "Operator.Tests", "ControlPlane", "certificates.yaml"),
                Cancellation
            )
        );
        await WaitForConditionAsync("CertificatePending", $"Certificate {SecretNames.Operator(Name)};");
        await Wait.UntilAsync(
            async () => (await CertificatesAsync()).Count >= 2,
            ControlPlane.Timeout,
            "the operator and application Certificates exist"
        );
        var first = (await CertificatesAsync()).Single(certificate =>
            certificate.Metadata.Name == SecretNames.Operator(Name)
        );
        Assert.Equal(
            ("corporate", "Issuer", "cert-manager.io", created.Metadata.Uid),
            (
                first.Spec.IssuerRef.Name,
                first.Spec.IssuerRef.Kind,
                first.Spec.IssuerRef.Group,
                first.Metadata.OwnerReferences.Single().Uid
            )
        );
        await SetReadyConditionAsync(first, "False", "IssuerNotFound", "Issuer corporate not found");
        await WaitForConditionAsync("CertificatePending", "IssuerNotFound: Issuer corporate not found");

        await Wait.UntilAsync(
            async () =>
            {
                foreach (var certificate in await CertificatesAsync())
                    await SignAsync(certificate);
                return (await CertificatesAsync()).Count == 4
                    && Condition(await plane.ReadAsync(Name))?.Status == "True";
            },
            ControlPlane.Timeout,
            "all Certificates are issued, including the member's"
        );
        await Wait.UntilAsync(
            async () =>
                (await plane.VersionsAsync($"{Name}-1")).Any(version =>
                    version.StartsWith(nameof(V1StatefulSet), StringComparison.Ordinal)
                ),
            ControlPlane.Timeout,
            "the member's StatefulSet exists"
        );

        await AssertSanUpdateAsync();
        Assert.Null(
            await plane.Api.DeleteAsync<StoreCluster>(
                new ObjectKey(plane.Namespace, Name),
                created.Metadata.Uid,
                Cancellation
            )
        );
        await Wait.UntilAsync(
            async () => (await CertificatesAsync()).Count == 0,
            ControlPlane.Timeout,
            "the Certificates are garbage collected"
        );
    }

    /// <summary>
    /// Asserts that adding a SAN updates only the members' Certificates. Fields that a user has set are preserved, and
    /// a Certificate that is already up to date keeps its resource version.
    /// </summary>
    async Task AssertSanUpdateAsync()
    {
        var before = await CertificatesAsync();
        var member = before.Single(certificate =>
            certificate.Metadata.Name == SecretNames.Member(new MemberName(Name, 1), TlsSide.Client)
        );
        await plane.Client.CustomObjects.PatchNamespacedCustomObjectAsync(
            Patch(new { metadata = new { annotations = new { user = "kept" } } }),
            "cert-manager.io",
            "v1",
            plane.Namespace,
            "certificates",
            member.Metadata.Name,
            cancellationToken: Cancellation
        );
        await plane.PatchAsync(Name, new { spec = new { tls = new { extraSANs = new[] { "store.example" } } } });
        await Wait.UntilAsync(
            async () =>
                (await CertificatesAsync()).Any(certificate =>
                    certificate.Metadata.Name == member.Metadata.Name
                    && certificate.Spec.DnsNames!.Contains("store.example")
                    && certificate.Metadata.Annotations["user"] == "kept"
                    && certificate.Metadata.Generation == member.Metadata.Generation + 1
                ),
            ControlPlane.Timeout,
            "the member's Certificate contains the new SAN"
        );
        string OperatorCertificateVersion(IEnumerable<ManagedCertificate> all) =>
            all.Single(certificate => certificate.Metadata.Name == SecretNames.Operator(Name)).Metadata.ResourceVersion;
        Assert.Equal(OperatorCertificateVersion(before), OperatorCertificateVersion(await CertificatesAsync()));
    }

    async Task<IReadOnlyList<ManagedCertificate>> CertificatesAsync() =>
        (await plane.Api.ListAsync<ManagedCertificate>(plane.Namespace, null, null, Cancellation)).Value?.Items ?? [];

    /// <summary>
    /// Issues a certificate as cert-manager does, by writing the Secret and then the Ready condition. Certificates that
    /// are already issued are skipped.
    /// </summary>
    async Task SignAsync(ManagedCertificate certificate)
    {
        if (
            certificate.Status?.Conditions?.Any(condition =>
                condition.Status == "True" && condition.ObservedGeneration == certificate.Metadata.Generation
            ) == true
        )
            return;
        var secret = ca.Secret(
            certificate.Spec.SecretName,
            DateTime.UtcNow,
            [.. certificate.Spec.DnsNames ?? [], .. certificate.Spec.IpAddresses ?? []]
        );
        secret.Metadata.NamespaceProperty = plane.Namespace;
        secret.Metadata.Labels = new Dictionary<string, string>(certificate.Spec.SecretTemplate!.Labels!);
        secret.Metadata.Annotations = new Dictionary<string, string>
        {
            [ManagedCertificates.NameAnnotation] = certificate.Metadata.Name,
        };
        Assert.Null((await plane.Api.CreateAsync(secret, Cancellation)).Error);
        await SetReadyConditionAsync(certificate, "True", "Ready", "Certificate is up to date");
    }

    async Task SetReadyConditionAsync(ManagedCertificate certificate, string status, string reason, string message)
    {
        var condition = new
        {
            type = "Ready",
            status,
            reason,
            message,
            observedGeneration = certificate.Metadata.Generation,
            lastTransitionTime = DateTime.UtcNow,
        };
        await plane.Client.CustomObjects.PatchNamespacedCustomObjectStatusAsync(
            Patch(new { status = new { conditions = new[] { condition } } }),
            "cert-manager.io",
            "v1",
            plane.Namespace,
            "certificates",
            certificate.Metadata.Name,
            cancellationToken: Cancellation
        );
    }

    Task WaitForConditionAsync(string reason, string expectedText) =>
        Wait.UntilAsync(
            async () =>
                Condition(await plane.ReadAsync(Name)) is { Status: "False" } condition
                && condition.Reason == reason
                && condition.Message.Contains(expectedText, StringComparison.Ordinal),
            ControlPlane.Timeout,
            $"CertificatesReady has reason {reason} and its message contains \"{expectedText}\""
        );

    static V1Condition? Condition(StoreCluster cluster) =>
        cluster.Status?.Conditions?.FirstOrDefault(condition => condition.Type == ConditionTypes.CertificatesReady);

    static V1Patch Patch(object patch) => new(JsonSerializer.Serialize(patch), V1Patch.PatchType.MergePatch);
}
