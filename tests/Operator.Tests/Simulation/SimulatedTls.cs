using System.Collections.Concurrent;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Operator.Controller.Members;
using Store.Tls;

namespace Operator.Tests;

/// <summary>
/// Validates real certificates against the virtual clock. Handshakes between members must succeed throughout a
/// rotation. Handshakes with an application must also succeed, even if the application is slow to reload its Secret.
/// </summary>
sealed class SimulatedTls(ObjectTable table, SimulatedStore store, TimeProvider time)
{
    public const string Client = "tls-client";

    const string Peer = "tls-peer",
        Application = "application";
    static readonly TimeSpan CheckInterval = TimeSpan.FromMinutes(1);

    readonly Dictionary<string, MountedSecrets> applications = new(StringComparer.Ordinal);

    /// <summary>The UID of the StoreCluster that each application uses.</summary>
    readonly Dictionary<string, string> served = new(StringComparer.Ordinal);

    /// <summary>
    /// A cache of chain validation results. Building a chain takes milliseconds, and the same few chains are validated
    /// repeatedly. A cached result can be reused until a certificate in the chain expires or becomes valid.
    /// </summary>
    readonly ConcurrentDictionary<(string Trusted, string Presented), ValidationResult> validations = [];

    /// <summary>
    /// A cache of host name checks, keyed by the certificate's PEM text. The same few certificates are presented
    /// repeatedly.
    /// </summary>
    readonly ConcurrentDictionary<(string Leaf, string Host), (string Serial, bool Matches)> names = [];

    sealed record ValidationResult(string? Rejection, DateTime Until);

    int seen;
    long startedAt;
    DateTimeOffset checkAt;

    /// <summary>Whether handshake failures are tolerated, because a CA is replaced without an overlap.</summary>
    public bool AllowsFailures { get; set; }

    /// <summary>
    /// Checks that each cluster's application and members can complete their handshakes. The check runs after every
    /// change, and once a minute because certificates expire.
    /// </summary>
    public void Tick()
    {
        if (table.Version != startedAt)
            StartApplications();
        startedAt = table.Version;
        foreach (var application in applications.Values.Where(application => time.GetUtcNow() >= application.RefreshAt))
            application.Refresh(table, time.GetUtcNow() + TimeSpan.FromSeconds(15));
        var processes = store.Processes.Where(process => process.Certificates is not null).ToList();
        var seen = processes
            .Select(process => process.Certificates!)
            .Concat(applications.Values)
            .Aggregate(0, (hash, mounted) => HashCode.Combine(hash, mounted, mounted.Version));
        if (seen == this.seen && time.GetUtcNow() < checkAt)
            return;
        (this.seen, checkAt) = (seen, time.GetUtcNow() + CheckInterval);
        foreach (var group in processes.GroupBy(process => process.Group))
        foreach (var process in group)
        {
            foreach (var other in group.Where(other => other.Name != process.Name))
                Require(
                    Rejection(process.Certificates!.File(Peer, "ca.crt"), other.Certificates!.File(Peer, "tls.crt")),
                    $"{process.Name} and {other.Name}"
                );
            RequireApplication(process);
        }
    }

    void RequireApplication(StoreProcess process)
    {
        var cluster = process.Name[..process.Name.LastIndexOf('-')];
        // A terminating pod may belong to a deleted StoreCluster of the same name.
        if (
            !applications.TryGetValue(cluster, out var application)
            || Find("pods", $"{process.Name}-0") is not { } pod
            || pod["metadata"]!["deletionTimestamp"] is not null
        )
            return;
        Require(
            Rejection(application.File(Application, "ca.crt"), process.Certificates!.File(Client, "tls.crt"))
                ?? ClientCertificateRejection(process, application.File(Application, "tls.crt")),
            $"{process.Name} and an application of {cluster}"
        );
    }

    /// <summary>
    /// Returns the reason why the operator's handshake fails, or <c>null</c> if it succeeds.
    /// <paramref name="onCertificate"/> receives the serial number of the member's certificate.
    /// </summary>
    public string? Handshake(StoreProcess process, MemberEndpoint endpoint, Action<string>? onCertificate)
    {
        var volume = endpoint.Port == Core.Model.Ports.Peer ? Peer : Client;
        var isClientPort = endpoint.Port == Core.Model.Ports.Client;
        if (endpoint.Tls is not { } tls)
            return isClientPort && process.Listens("http") ? null : "the member serves only TLS";
        if (process.Certificates is null || (isClientPort && !process.Listens("https")))
            return "the member serves only plaintext";
        if (process.Certificates.File(volume, "tls.crt") is not { } leaf || !IsCertificate(leaf))
            return "the member has no certificate";
        var (serial, matches) = names.GetOrAdd((leaf, endpoint.Host), _ =>
        {
            using var server = X509Certificate2.CreateFromPem(leaf);
            return (server.SerialNumber.ToLowerInvariant(), server.MatchesHostname(endpoint.Host));
        });
        if (!matches)
            return $"the certificate is not valid for {endpoint.Host}";
        if (Rejection(tls.TrustedPem, leaf) is { } rejection)
            return rejection;
        onCertificate?.Invoke(serial);
        return isClientPort && !process.RequiresClientCertificate
            ? null
            : Rejection(process.Certificates.File(volume, "ca.crt"), tls.ClientCertificatePem);
    }

    /// <summary>Returns a client that is configured from the current content of the cluster's Secret.</summary>
    public SimulatedClient ClientOf(string cluster)
    {
        var data = Find("secrets", Core.Model.SecretNames.Applications(cluster))!["data"]!;
        string Entry(string name) => Encoding.UTF8.GetString(Convert.FromBase64String((string)data[name]!));
        return new SimulatedClient(Entry("ca.crt"), Entry("tls.crt"));
    }

    /// <summary>
    /// Returns the reason why the client cannot connect to a running member, or <c>null</c> if it can connect to all of
    /// them.
    /// </summary>
    public string? RejectionOf(SimulatedClient client) =>
        store
            .Processes.Select(process => RejectionOf(client, process))
            .FirstOrDefault(rejection => rejection is not null);

    string? RejectionOf(SimulatedClient client, StoreProcess process)
    {
        var scheme = client.Trusted is null ? "http" : "https";
        if (!process.Listens(scheme))
            return $"{process.Name} does not serve {scheme}";
        if (client.Trusted is null)
            return null;
        return Rejection(client.Trusted, process.Certificates!.File(Client, "tls.crt"))
            ?? ClientCertificateRejection(process, client.Certificate);
    }

    /// <summary>A member without a trusted CA file does not request a certificate from its clients.</summary>
    string? ClientCertificateRejection(StoreProcess process, string? certificate) =>
        process.RequiresClientCertificate ? Rejection(process.Certificates!.File(Client, "ca.crt"), certificate) : null;

    void StartApplications()
    {
        // When a StoreCluster is deleted and recreated with the same name, its application restarts.
        foreach (
            var gone in served
                .Where(pair => (string?)Find("storeclusters", pair.Key)?["metadata"]!["uid"] != pair.Value)
                .Select(pair => pair.Key)
                .ToList()
        )
        {
            served.Remove(gone);
            applications.Remove(gone);
        }

        foreach (var item in table.List("secrets"))
        {
            var secret = ObjectTable.KeyOf(item);
            if (!secret.Name.EndsWith("-client-tls", StringComparison.Ordinal) || OwnerOf(item) is not { } owner)
                continue;
            if (served.TryAdd(secret.Name[..^"-client-tls".Length], owner))
                applications[secret.Name[..^"-client-tls".Length]] = new MountedSecrets(
                    secret.Namespace,
                    new Dictionary<string, string> { [Application] = secret.Name }
                );
        }
    }

    static bool IsCertificate(string file) => file.Contains("-----BEGIN CERTIFICATE", StringComparison.Ordinal);

    JsonObject? Find(string plural, string name) => table.Get(plural, Simulation.Key(name));

    /// <summary>Returns the UID of the StoreCluster that a Secret belongs to.</summary>
    string? OwnerOf(JsonObject secret)
    {
        var owned = secret["metadata"]!["ownerReferences"];
        // A retained Secret has no owner.
        var isRetained = secret["metadata"]!["annotations"]?[Core.Model.Annotations.ClusterToken] is not null;
        var cluster = Find("storeclusters", ObjectTable.KeyOf(secret).Name[..^"-client-tls".Length]);
        var isInUse =
            isRetained
            && cluster is not null
            && (cluster["spec"]!["tls"]?["client"]?["issuer"] is not { } issuer || issuer["selfSigned"] is not null);
        return (string?)(owned?[0]?["uid"] ?? (isInUse ? cluster!["metadata"]!["uid"] : null));
    }

    void Require(string? rejection, string parties)
    {
        if (rejection is not null && !AllowsFailures)
            store.Violations.Add($"the TLS handshake between {parties} failed: {rejection}");
    }

    string? Rejection(string? trustBundle, string? leaf)
    {
        if (trustBundle is null || leaf is null)
            return "a file is missing";
        if (!IsCertificate(leaf))
            return "a file contains no certificate";
        return GetOrValidate((trustBundle.Trim(), leaf), () =>
        {
            var trusted = new X509Certificate2Collection();
            trusted.ImportFromPem(trustBundle);
            using var certificate = X509Certificate2.CreateFromPem(leaf);
            return Validate(trusted, certificate);
        });
    }

    string? GetOrValidate((string Trusted, string Presented) key, Func<ValidationResult> validate)
    {
        if (!validations.TryGetValue(key, out var before) || time.GetUtcNow().UtcDateTime >= before.Until)
            validations[key] = before = validate();
        return before.Rejection;
    }

    ValidationResult Validate(X509Certificate2Collection trusted, X509Certificate2 certificate)
    {
        var now = time.GetUtcNow().UtcDateTime;
        var policy = ChainValidator.Policy(trusted);
        policy.VerificationTime = now;
        var chain = ChainValidator.Validate(certificate, policy, trusted);
        var until = trusted
            .Append(certificate)
            .SelectMany(one => new[] { one.NotBefore.ToUniversalTime(), one.NotAfter.ToUniversalTime() })
            .Where(date => date > now)
            .DefaultIfEmpty(DateTime.MaxValue)
            .Min();
        return new ValidationResult(
            chain.IsTrusted ? null : $"{certificate.Subject} of {certificate.Issuer}: {chain.Reason}",
            until
        );
    }
}
