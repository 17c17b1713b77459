using System.Collections.Concurrent;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Operator.Controller.Members;

namespace Operator.Tests;

/// <summary>Who trusts whom, by real certificates at virtual time. Members among themselves, and an application that
/// reads its Secret late, must be able to shake hands at any moment of a rotation.</summary>
sealed class SimulatedTls(ObjectTable table, SimulatedStore store, TimeProvider time)
{
    public const string Client = "tls-client";

    const string Peer = "tls-peer",
        Application = "application";
    static readonly TimeSpan EverySoOften = TimeSpan.FromMinutes(1);

    readonly Dictionary<string, MountedSecrets> applications = new(StringComparer.Ordinal);

    /// <summary>The uid of the StoreCluster that an application uses.</summary>
    readonly Dictionary<string, string> served = new(StringComparer.Ordinal);

    /// <summary>A chain of certificates is built in milliseconds, and the same few are asked for again and again: what
    /// became of it holds until a date in one of them passes.</summary>
    readonly ConcurrentDictionary<(string Trusted, string Shown), Judged> judged = [];

    /// <summary>By their text. The same few are shown again and again.</summary>
    readonly ConcurrentDictionary<(string Leaf, string Host), (string Serial, bool Matches)> names = [];

    sealed record Judged(string? Refusal, DateTime Until);

    int seen;
    long startedAt;
    DateTimeOffset checkAt;

    /// <summary>Somebody else than the operator has put something wrong into a Secret, and kubelets may still bring it:
    /// who cannot shake hands then is not the operator's doing.</summary>
    public bool Excused { get; set; }

    /// <summary>Whether an application of every cluster, and each member with the others, would get through now. It is
    /// asked when something changed, and every minute because certificates grow old.</summary>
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
        (this.seen, checkAt) = (seen, time.GetUtcNow() + EverySoOften);
        foreach (var group in processes.GroupBy(process => process.Group))
        foreach (var process in group)
        {
            foreach (var other in group.Where(other => other.Name != process.Name))
                Require(
                    Refusal(process.Certificates!.File(Peer, "ca.crt"), other.Certificates!.File(Peer, "tls.crt")),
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
            Refusal(application.File(Application, "ca.crt"), process.Certificates!.File(Client, "tls.crt"))
                ?? Refusal(process.Certificates!.File(Client, "ca.crt"), application.File(Application, "tls.crt")),
            $"{process.Name} and an application of {cluster}"
        );
    }

    /// <summary>Why the operator's connection does not come about; null when it does. <paramref name="shown"/> is told
    /// the member's certificate.</summary>
    public string? Handshake(StoreProcess process, MemberEndpoint endpoint, Action<string>? shown)
    {
        var volume = endpoint.Port == Core.Model.Ports.Peer ? Peer : Client;
        var isClientPort = endpoint.Port == Core.Model.Ports.Client;
        if (endpoint.Tls is not { } tls)
            return isClientPort && process.Listens("http") ? null : "the member serves only TLS";
        if (process.Certificates is null || (isClientPort && !process.Listens("https")))
            return "the member serves only plaintext";
        if (process.Certificates.File(volume, "tls.crt") is not { } leaf || !IsCertificate(leaf))
            return "the member has no certificate to show";
        var (serial, matches) = names.GetOrAdd((leaf, endpoint.Host), _ =>
        {
            using var server = X509Certificate2.CreateFromPem(leaf);
            return (server.SerialNumber.ToLowerInvariant(), server.MatchesHostname(endpoint.Host));
        });
        if (!matches)
            return $"the certificate is not for {endpoint.Host}";
        if (Refusal(tls.TrustedPem, leaf) is { } refusal)
            return refusal;
        shown?.Invoke(serial);
        return isClientPort && !process.RequiresClientCertificate
            ? null
            : Refusal(process.Certificates.File(volume, "ca.crt"), tls.ShownPem);
    }

    /// <summary>A client that starts now with the cluster's Secret.</summary>
    public SimulatedClient ClientOf(string cluster)
    {
        var data = Find("secrets", Core.Model.SecretNames.Applications(cluster))!["data"]!;
        string Entry(string name) => Encoding.UTF8.GetString(Convert.FromBase64String((string)data[name]!));
        return new SimulatedClient(Entry("ca.crt"), Entry("tls.crt"));
    }

    /// <summary>Why this client cannot connect to one of the running members; null if it can connect to all.</summary>
    public string? RefusalOf(SimulatedClient client) =>
        store.Processes.Select(process => RefusalOf(client, process)).FirstOrDefault(refusal => refusal is not null);

    string? RefusalOf(SimulatedClient client, StoreProcess process)
    {
        var scheme = client.Trusted is null ? "http" : "https";
        if (!process.Listens(scheme))
            return $"{process.Name} does not serve {scheme}";
        if (client.Trusted is null)
            return null;
        var files = process.Certificates!;
        return Refusal(client.Trusted, files.File(Client, "tls.crt"))
            ?? (process.RequiresClientCertificate ? Refusal(files.File(Client, "ca.crt"), client.Certificate) : null);
    }

    void StartApplications()
    {
        // Who used a StoreCluster that was deleted begins anew with the next one of that name.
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

    /// <summary>The uid of the StoreCluster: of what cert-manager signs, its Certificate says it.</summary>
    string? OwnerOf(JsonObject secret)
    {
        var owned = secret["metadata"]!["ownerReferences"]
            ?? Find("certificates", ObjectTable.KeyOf(secret).Name)?["metadata"]!["ownerReferences"];
        // A retained Secret has no owner.
        var isRetained = secret["metadata"]!["annotations"]?[Core.Model.Annotations.ClusterToken] is not null;
        var cluster = Find("storeclusters", ObjectTable.KeyOf(secret).Name[..^"-client-tls".Length]);
        var isInUse =
            isRetained
            && cluster is not null
            && (cluster["spec"]!["tls"]?["client"]?["issuer"] is not { } issuer || issuer["selfSigned"] is not null);
        return (string?)(owned?[0]?["uid"] ?? (isInUse ? cluster!["metadata"]!["uid"] : null));
    }

    void Require(string? refusal, string who)
    {
        if (refusal is not null && !Excused)
            store.Violations.Add($"{who} cannot shake hands: {refusal}");
    }

    string? Refusal(string? authorities, string? leaf)
    {
        if (authorities is null || leaf is null)
            return "a file is missing";
        if (!IsCertificate(leaf))
            return "a file holds no certificate";
        return Remembered((authorities.Trim(), leaf), () =>
        {
            var trusted = new X509Certificate2Collection();
            trusted.ImportFromPem(authorities);
            using var certificate = X509Certificate2.CreateFromPem(leaf);
            return Judge(trusted, certificate);
        });
    }

    string? Remembered((string Trusted, string Shown) asked, Func<Judged> judge)
    {
        if (!judged.TryGetValue(asked, out var before) || time.GetUtcNow().UtcDateTime >= before.Until)
            judged[asked] = before = judge();
        return before.Refusal;
    }

    Judged Judge(X509Certificate2Collection trusted, X509Certificate2 certificate)
    {
        var now = time.GetUtcNow().UtcDateTime;
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.DisableCertificateDownloads = true;
        chain.ChainPolicy.VerificationTime = now;
        chain.ChainPolicy.CustomTrustStore.AddRange(trusted);
        var until = trusted
            .Append(certificate)
            .SelectMany(one => new[] { one.NotBefore.ToUniversalTime(), one.NotAfter.ToUniversalTime() })
            .Where(date => date > now)
            .DefaultIfEmpty(DateTime.MaxValue)
            .Min();
        return new Judged(
            chain.Build(certificate)
                ? null
                : $"{certificate.Subject} of {certificate.Issuer}:"
                    + $" {string.Join("; ", chain.ChainStatus.Select(status => status.StatusInformation.Trim()))}",
            until
        );
    }
}
