using System.Text;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Tls;

namespace Operator.Tests;

/// <summary>
/// Simulates the external certificate sources in a random walk test: a user-provided Secret and cert-manager. Each
/// source can be installed late, can fail, and can be repaired.
/// </summary>
sealed class ExternalCertificates(Simulation simulation, Random random)
{
    /// <summary>
    /// The name of the Secret. It matches the first name that <see cref="FieldValues"/> generates, so generated specs
    /// refer to this Secret. The Secret also contains a password.
    /// </summary>
    public const string Name = "standard";

    const string Host = "*.orders-peers.shop.svc";

    /// <summary>Describes an injected fault and how the operator must report it.</summary>
    /// <param name="ExpectedText">The text that the message must contain.</param>
    public sealed record Fault(string Description, string Reason, string ExpectedText);

    readonly ExternalCA ca = ExternalCA.Root(simulation.Now.UtcDateTime, days: 4000);

    /// <summary>The active fault, or <c>null</c> if there is no fault.</summary>
    public Fault? ActiveFault { get; private set; }

    /// <summary>Installs cert-manager and a valid Secret.</summary>
    public static void Install(Simulation simulation)
    {
        simulation.InstallCertManager();
        new ExternalCertificates(simulation, new Random(0)).Renew();
    }

    /// <summary>Sets up the initial state, in which either cert-manager or the Secret may be missing.</summary>
    public void Initialize()
    {
        if (random.Next(4) == 0)
            ActiveFault = new Fault("cert-manager is not installed yet", "CertManagerMissing", "cert-manager");
        else
            simulation.InstallCertManager();
        if (ActiveFault is null && random.Next(4) == 0)
            InjectFault(SecretFaults(), "the Secret does not exist yet");
        else
            Renew();
    }

    /// <summary>Returns whether the active fault affects a cluster with the given spec.</summary>
    public bool Affects(StoreClusterSpec spec) =>
        ActiveFault is { ExpectedText: var expectedText }
        && TlsSides
            .All.Select(side => spec.Issuer(side))
            .Any(issuer =>
                expectedText == "cert-manager"
                    ? issuer.CertManager is not null
                    : issuer.Provided is { } refs && (refs.Member.Name == Name || refs.Operator?.Name == Name)
            );

    /// <summary>Injects a fault that affects the given spec, if possible.</summary>
    /// <returns>A description of the fault, or <c>null</c> if no fault applies.</returns>
    public string? InjectFault(StoreClusterSpec spec)
    {
        var issuers = TlsSides.All.Select(side => spec.Issuer(side)).ToList();
        if (issuers.Any(issuer => issuer.Provided?.Member.Name == Name))
        {
            InjectFault(SecretFaults(), null);
        }
        else if (issuers.Any(issuer => issuer.CertManager is not null))
        {
            simulation.CertManager!.Rejection = "the issuer is not ready";
            ActiveFault = new Fault("cert-manager's issuer is not ready", "CertificatePending", "cert-manager");
        }

        return ActiveFault?.Description;
    }

    /// <summary>Repairs the active fault.</summary>
    public void Repair()
    {
        if (ActiveFault is not { } fault)
            return;
        if (fault.ExpectedText != "cert-manager")
            Renew();
        else if (simulation.CertManager is { } manager)
            manager.Rejection = null;
        else
            simulation.InstallCertManager();
        ActiveFault = null;
    }

    /// <summary>Issues a new certificate from the same CA.</summary>
    public void Renew() => Put(Entries(Sign(Host)));

    void InjectFault(List<(Fault Fault, Dictionary<string, byte[]>? Entries)> faults, string? description)
    {
        var (fault, entries) = description is null ? faults[random.Next(faults.Count)] : faults[0];
        ActiveFault = fault with { Description = description ?? fault.Description };
        if (entries is null)
            simulation.Delete("secrets", Name);
        else
            Put(entries);
    }

    List<(Fault Fault, Dictionary<string, byte[]>? Entries)> SecretFaults()
    {
        var now = simulation.Now.UtcDateTime;
        Fault SecretFault(string description, string reason) =>
            new($"Secret {Name} {description}", reason, $"Secret {Name}");
        Dictionary<string, byte[]> Changed(string entry, string? text)
        {
            var entries = Entries(Sign(Host));
            if (text is null)
                entries.Remove(entry);
            else
                entries[entry] = Encoding.UTF8.GetBytes(text);
            return entries;
        }

        return
        [
            (SecretFault("is deleted", "SecretMissing"), null),
            (SecretFault("has no ca.crt", "SecretInvalid"), Changed(CertificateSecret.CAEntry, null)),
            (SecretFault("has no tls.key", "SecretInvalid"), Changed(CertificateSecret.KeyEntry, null)),
            (
                SecretFault("contains plain text instead of a certificate", "SecretInvalid"),
                Changed(CertificateSecret.CertificateEntry, "not a certificate")
            ),
            (
                SecretFault("has another certificate's key", "SecretInvalid"),
                Changed(CertificateSecret.KeyEntry, Sign(Host).KeyPem)
            ),
            (
                SecretFault("has a certificate for other names", "SecretInvalid"),
                Entries(Sign("*.payments-peers.shop.svc"))
            ),
            (
                SecretFault("expired yesterday", "CertificateExpired"),
                Entries(ca.Sign([Host], now.AddDays(-20), now.AddDays(-1)))
            ),
            (
                SecretFault("is not valid until tomorrow", "CertificateUntrusted"),
                Entries(ca.Sign([Host], now.AddDays(1), now.AddDays(3000)))
            ),
            (
                SecretFault("is valid only for client authentication", "CertificateUntrusted"),
                Entries(ca.Sign([Host], now.AddDays(-1), now.AddDays(3000), ["1.3.6.1.5.5.7.3.2"]))
            ),
            (
                SecretFault("trusts another CA", "CertificateUntrusted"),
                Changed(CertificateSecret.CAEntry, ExternalCA.Root(now).Pem)
            ),
        ];
    }

    (string Pem, string KeyPem) Sign(string name) =>
        ca.Sign([name], simulation.Now.UtcDateTime.AddHours(-1), simulation.Now.UtcDateTime.AddDays(3000));

    Dictionary<string, byte[]> Entries((string Pem, string KeyPem) leaf) =>
        new[]
        {
            ("password", "secret"),
            (CertificateSecret.CertificateEntry, leaf.Pem),
            (CertificateSecret.KeyEntry, leaf.KeyPem),
            (CertificateSecret.CAEntry, ca.Pem),
        }.ToDictionary(entry => entry.Item1, entry => Encoding.UTF8.GetBytes(entry.Item2), StringComparer.Ordinal);

    void Put(Dictionary<string, byte[]> entries) => simulation.Secret(Name, entries);
}
