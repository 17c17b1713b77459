using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using System.Web;

namespace Operator.Tests;

/// <summary>
/// Simulates buckets and backup agents. An agent takes a full backup whenever its bucket has no full backup of the
/// cluster. Simulated agents never lag behind the cluster.
/// </summary>
sealed class SimulatedBackups(TimeProvider time)
{
    /// <summary>Describes the latest full backup.</summary>
    /// <param name="First">The time of the oldest retained full backup.</param>
    sealed record FullBackup(string Id, long Revision, DateTimeOffset Time, DateTimeOffset First);

    readonly Dictionary<(string Location, StoreGroup Group), FullBackup> fullBackups = [];
    readonly Dictionary<(string Location, StoreGroup Group, string Name), FullBackup> holds = [];

    /// <summary>The running agents that have their own pods, by the UID of the pod.</summary>
    readonly Dictionary<string, AgentPod> pods = [];

    sealed record AgentPod(string Ip, string Member, IReadOnlyDictionary<string, string> Flags, MountedSecrets Files);

    /// <summary>The IPs of the agents' pods that refuse connections.</summary>
    public HashSet<string> Silent { get; } = new(StringComparer.Ordinal);

    public bool RunsPod(JsonObject pod) => pods.ContainsKey((string)pod["metadata"]!["uid"]!);

    public void StartPod(JsonObject pod, string ip, IReadOnlyDictionary<string, string> flags, MountedSecrets files)
    {
        var variables = pod["spec"]!["containers"]![0]!["env"]!.AsArray();
        var member = (string)variables.Single(variable => (string?)variable!["name"] == "POD_NAME")!["value"]!;
        pods[(string)pod["metadata"]!["uid"]!] = new(ip, member[..^"-0".Length], flags, files);
    }

    public void StopPod(JsonObject pod) => pods.Remove((string)pod["metadata"]!["uid"]!);

    /// <summary>
    /// Returns the member of the agent with this pod IP, as if the agent were its sidecar. An agent responds only while
    /// its member runs.
    /// </summary>
    public StoreProcess? AgentAt(string ip, IEnumerable<StoreGroup> groups) =>
        (
            from pod in pods.Values
            where pod.Ip == ip && !Silent.Contains(ip)
            from member in groups.SelectMany(each => each.Members)
            where member.Name == pod.Member && member.Process is not null
            select member.Process! with
            {
                Agent = pod.Flags,
                Certificates = pod.Files,
            }
        ).FirstOrDefault();

    /// <summary>The buckets that exist and are accessible to agents.</summary>
    public HashSet<string> Buckets { get; } = new(StringComparer.Ordinal);

    /// <summary>Whether buckets other than <see cref="Buckets"/> exist too, but are empty and read-only.</summary>
    public bool ListsAnyBucket { get; set; }

    /// <summary>The URLs at which an etcd snapshot exists.</summary>
    public HashSet<string> Snapshots { get; } = new(StringComparer.Ordinal);

    /// <summary>Returns whether a location can be listed and has no backups. Only S3 can be missing.</summary>
    public bool IsEmpty(string location) =>
        (
            ListsAnyBucket
            || !location.StartsWith("s3://", StringComparison.Ordinal)
            || Buckets.Contains(new Uri(location).Host)
        ) && fullBackups.Keys.All(backup => backup.Location != location);

    /// <summary>The buckets that are deleted as soon as the check before a restore has read them.</summary>
    public HashSet<string> DeletedAfterCheck { get; } = new(StringComparer.Ordinal);

    /// <summary>Returns the result of a dry run of <see cref="Restore"/>.</summary>
    public string Check(string location)
    {
        var error = Restore(location);
        Buckets.RemoveWhere(bucket => location == $"s3://{bucket}" && DeletedAfterCheck.Remove(bucket));
        return error;
    }

    /// <summary>Returns the error output of <c>store snapshot restore</c>, or an empty string on success.</summary>
    public string Restore(string location) =>
        Snapshots.Contains(location) ? ""
        : location.StartsWith("https://", StringComparison.Ordinal) ? $"store: {location}: there is no such file (404)"
        : !Buckets.Contains(new Uri(location).Host) ? $"store: {location}: there is no such bucket"
        : fullBackups.Keys.Any(fullBackups => fullBackups.Location == location) ? ""
        : $"store: {location}: there are no backups";

    /// <summary>Returns the HTTP response of the agent sidecar of a store process.</summary>
    public HttpResponseMessage Respond(
        StoreProcess process,
        HttpRequestMessage request,
        WriteLog writes,
        bool isPlaintext
    )
    {
        var path = request.RequestUri!.AbsolutePath;
        if (process.Agent is not { } flags)
            throw new HttpRequestException($"connection refused: no agent at {process.Ip}");
        if (flags["endpoints"].Split(':')[^1] != process.Flags["listen-client-urls"].Split(':')[^1])
            throw new HttpRequestException($"the agent at {process.Ip} cannot reach its member");
        if (!isPlaintext && !flags.ContainsKey("listen-control-urls"))
            throw new HttpRequestException($"connection refused: the agent at {process.Ip} has no TLS listener");
        if (path != "/status" && isPlaintext && flags.ContainsKey("cert"))
            return new HttpResponseMessage(HttpStatusCode.Forbidden) { Content = new StringContent("TLS is required") };
        if (path != "/status" && !IsAuthenticated(process, flags, request))
            return new HttpResponseMessage(HttpStatusCode.Unauthorized) { Content = new StringContent("") };
        var query = HttpUtility.ParseQueryString(request.RequestUri.Query);
        if (path == "/release" && SupportsHolds && !RejectsReleases)
            return writes.Write("POST /release", () => Release(flags["location"], query["keep"]));
        if (path == "/full")
            return writes.Write("POST /full", () =>
                RequestFullBackup(process, flags["location"], query["after"], query["keep"])
            );
        return path == "/status"
            ? new HttpResponseMessage(HttpStatusCode.OK)
            {
                Content = new StringContent(Status(process, flags).ToJsonString(), Encoding.UTF8, "application/json"),
            }
            : new HttpResponseMessage(HttpStatusCode.NotFound);
    }

    /// <summary>
    /// Returns whether the request is signed with the agent's password. An agent that has no user accepts every
    /// request, because its token and certificate checks are not simulated.
    /// </summary>
    static bool IsAuthenticated(
        StoreProcess process,
        IReadOnlyDictionary<string, string> flags,
        HttpRequestMessage request
    )
    {
        if (!flags.TryGetValue("user", out var user))
            return true;
        // An agent can have its password before authentication is enabled and its user is created.
        var password = process.Group.Users.Users.TryGetValue(user, out var known)
            ? known.Password
            : flags.GetValueOrDefault("password");
        return password is not null && IsSignedWith(password, request);
    }

    static bool IsSignedWith(string secret, HttpRequestMessage request)
    {
        string Sign(string text) =>
            Convert.ToHexStringLower(HMACSHA256.HashData(Encoding.UTF8.GetBytes(secret), Encoding.UTF8.GetBytes(text)));
        var query = HttpUtility.ParseQueryString(request.RequestUri!.Query);
        if (request.RequestUri.AbsolutePath == "/release")
            return request.Headers.Authorization?.Parameter == Sign($"release {query["keep"]}");
        return request.Headers.Authorization?.Parameter == Sign($"full after {query["after"]}")
            && (
                query["keep"] is not { } hold
                || request.Headers.GetValues("X-Keep-Signature").Single() == Sign($"keep {hold}")
            );
    }

    /// <summary>Whether the agents support holds, unlike those of version 0.1.0.</summary>
    public bool SupportsHolds { get; set; } = true;

    public bool RejectsReleases { get; set; }

    /// <summary>The names of the holds in all backup sets.</summary>
    public IEnumerable<string> Holds => holds.Keys.Select(hold => hold.Name);

    /// <summary>Replaces all backups that have no hold with a new full backup.</summary>
    public void Expire() => fullBackups.Clear();

    /// <summary>
    /// The store process whose backup agent is compromised, or <c>null</c> if no agent is compromised. That agent
    /// continually reports new backups that do not exist.
    /// </summary>
    public StoreProcess? Compromised { get; set; }

    /// <summary>Whether agents ignore all requests for a backup.</summary>
    public bool Stuck { get; set; }

    /// <summary>The number of full backups taken across all clusters.</summary>
    public int FullBackupCount { get; private set; }

    /// <summary>
    /// Takes a full backup immediately, unless a backup newer than <paramref name="after"/> already exists.
    /// </summary>
    HttpResponseMessage RequestFullBackup(StoreProcess process, string location, string? after, string? keep)
    {
        if (!Stuck && fullBackups.TryGetValue((location, process.Group), out var full) && full.Id == after)
            fullBackups[(location, process.Group)] = TakeFullBackup(process) with { First = full.First };
        if (
            !Stuck
            && SupportsHolds
            && keep is not null
            && fullBackups.TryGetValue((location, process.Group), out var kept)
        )
            holds.TryAdd((location, process.Group, keep), kept);
        return new HttpResponseMessage(HttpStatusCode.Accepted) { Content = new StringContent("") };
    }

    HttpResponseMessage Release(string location, string? name)
    {
        foreach (var hold in holds.Keys.Where(hold => hold.Location == location && hold.Name == name).ToList())
            holds.Remove(hold);
        return new HttpResponseMessage(HttpStatusCode.Accepted) { Content = new StringContent("") };
    }

    FullBackup TakeFullBackup(StoreProcess process) =>
        new(
            $"{time.GetUtcNow():yyyyMMdd'T'HHmmss'Z'}-{FullBackupCount++:x8}",
            process.Group.Revision,
            time.GetUtcNow(),
            time.GetUtcNow()
        );

    JsonObject Status(StoreProcess process, IReadOnlyDictionary<string, string> flags)
    {
        var status = Status(process, flags["location"]);
        if (flags.TryGetValue("second-location", out var second))
            status["second"] = Status(process, second);
        return status;
    }

    JsonObject Status(StoreProcess process, string location)
    {
        var status = new JsonObject
        {
            ["location"] = location,
            ["active"] = process.Group.Leader?.Id != process.MemberId || process.Group.Members.Count == 1,
        };
        if (SupportsHolds)
            status["holds"] = new JsonArray([
                .. from hold in holds
                where hold.Key.Location == location && hold.Key.Group == process.Group
                select new JsonObject { ["name"] = hold.Key.Name, ["backup"] = Summary(hold.Value) },
            ]);
        if (!location.StartsWith("s3://", StringComparison.Ordinal) || !Buckets.Contains(new Uri(location).Host))
        {
            status["lastFailure"] = new JsonObject
            {
                ["at"] = Text(time.GetUtcNow()),
                ["failure"] = "Denied",
                ["message"] = $"{location}: there is no such bucket",
            };
            return status;
        }

        if (!fullBackups.TryGetValue((location, process.Group), out var full))
            fullBackups[(location, process.Group)] = full = TakeFullBackup(process);
        status["location"] = $"{location}/";
        status["clusterId"] = "cafe";
        status["recoverableFrom"] = Text(full.First);
        status["recoverableTo"] = Text(time.GetUtcNow());
        status["recoverableRevision"] = process.Group.Revision;
        status["fullBackups"] = 1;
        status["lastFull"] = Summary(
            process == Compromised ? full with { Id = $"claimed-{time.GetUtcNow().Ticks}" } : full
        );
        return status;
    }

    static JsonObject Summary(FullBackup full) =>
        new()
        {
            ["id"] = full.Id,
            ["revision"] = full.Revision,
            ["time"] = Text(full.Time),
            ["bytes"] = 1000,
            ["storedBytes"] = 300,
        };

    static string Text(DateTimeOffset time) => time.ToString("O");
}
