using System.Text;
using Store.Backup.Targets;
using Store.State.Engine;

namespace Store.Backup.Simulation;

/// <summary>A versioned bucket in memory, which counts its requests and the names that its listings pass.</summary>
sealed class SimulatedBucket(TimeProvider time)
{
    const int PageSize = 1000;

    readonly Lock gate = new();

    /// <summary>The names of the objects and of the delete markers.</summary>
    readonly SortedSet<string> names = new(StringComparer.Ordinal);
    readonly Dictionary<string, (byte[] Content, DateTimeOffset Modified)> objects = [];

    public bool HasConditionalWrites { get; init; } = true;

    /// <summary>How long a write-once policy protects each object.</summary>
    public TimeSpan LockPeriod { get; init; }

    public RequestCounts Requests { get; set; }

    public long DownloadedBytes { get; set; }

    public IReadOnlyList<StoredObject> Objects
    {
        get
        {
            lock (gate)
                return
                [
                    .. objects.Select(each => new StoredObject(
                        each.Key,
                        each.Value.Content.Length,
                        each.Value.Modified
                    )),
                ];
        }
    }

    public Connection Connect() => new(this);

    /// <param name="Scanned">The objects and delete markers that listings have passed.</param>
    public readonly record struct RequestCounts(long Puts, long Lists, long Gets, long Scanned)
    {
        /// <summary>The price in dollars on Amazon S3, where deletions are free.</summary>
        public double Cost => (Puts + Lists) * 0.005 / 1000 + Gets * 0.0004 / 1000;
    }

    bool Put(string name, ReadOnlyMemory<byte> content, bool ifAbsent)
    {
        Requests = Requests with { Puts = Requests.Puts + 1 };
        if (ifAbsent && HasConditionalWrites && objects.ContainsKey(name))
            return false;
        RequireUnlocked(name);
        objects[name] = (content.ToArray(), time.GetUtcNow());
        names.Add(name);
        return true;
    }

    byte[]? Get(string name, long from, int bytes)
    {
        Requests = Requests with { Gets = Requests.Gets + 1 };
        var range = objects.GetValueOrDefault(name).Content is { } content
            ? content[(int)Math.Min(from, content.Length)..(int)Math.Min(from + bytes, content.Length)]
            : null;
        DownloadedBytes += range?.Length ?? 0;
        return range;
    }

    List<StoredObject> List(string prefix, string after)
    {
        var first = string.CompareOrdinal(after, prefix) > 0 ? after : prefix;
        var passed = names.GetViewBetween(first, prefix + char.MaxValue).Where(name => name != after).ToList();
        List<StoredObject> found =
        [
            .. passed
                .Where(objects.ContainsKey)
                .Select(name => new StoredObject(name, objects[name].Content.Length, objects[name].Modified)),
        ];
        Requests = Requests with
        {
            Lists = Requests.Lists + 1 + found.Count / PageSize,
            Scanned = Requests.Scanned + passed.Count,
        };
        return found;
    }

    IReadOnlyList<string> ListDirectories(string prefix)
    {
        Requests = Requests with { Lists = Requests.Lists + 1 };
        var below = objects.Keys.Where(name => name.StartsWith(prefix, StringComparison.Ordinal));
        return
        [
            .. below
                .Select(name => name[prefix.Length..].Split('/', 2))
                .Where(path => path.Length == 2)
                .Select(path => path[0])
                .Distinct(),
        ];
    }

    bool Delete(string name)
    {
        RequireUnlocked(name);
        return objects.Remove(name);
    }

    void RequireUnlocked(string name)
    {
        if (objects.TryGetValue(name, out var stored) && time.GetUtcNow() - stored.Modified < LockPeriod)
            throw new BackupException(BackupFailure.Denied, $"{name} is locked") { IsLocked = true };
    }

    /// <summary>One process's access to the bucket.</summary>
    public sealed class Connection(SimulatedBucket bucket) : IBackupTarget
    {
        readonly Dictionary<string, int> attempts = [];
        bool isDead;

        public string Location => "simulated";

        /// <summary>Selects the faults, which therefore do not depend on the order of parallel requests.</summary>
        public int Seed { get; set; }

        /// <summary>The share of requests that fail. Half of them still take effect.</summary>
        public double FailureRate { get; set; }

        /// <summary>
        /// The share of failures with which the process crashes, so that no later request has an effect.
        /// </summary>
        public double CrashRate { get; set; }

        /// <summary>The real time that each request takes.</summary>
        public TimeSpan Latency { get; set; }

        public bool IsDead => Volatile.Read(ref isDead);

        public Task PutAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) =>
            RunAsync("put " + name, () => bucket.Put(name, content, ifAbsent: false));

        public Task<bool> PutNewAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) =>
            RunAsync("put " + name, () => bucket.Put(name, content, ifAbsent: true));

        public Task<byte[]?> GetAsync(string name, int maxBytes, CancellationToken cancellationToken) =>
            GetAsync(name, from: 0, maxBytes, cancellationToken);

        public Task<byte[]?> GetAsync(string name, long from, int bytes, CancellationToken cancellationToken) =>
            RunAsync("get " + name, () => bucket.Get(name, from, bytes));

        public Task<IReadOnlyList<StoredObject>> ListAsync(string prefix, CancellationToken cancellationToken) =>
            ListAsync(prefix, after: "", cancellationToken);

        public Task<IReadOnlyList<StoredObject>> ListAsync(
            string prefix,
            string after,
            CancellationToken cancellationToken
        ) => RunAsync<IReadOnlyList<StoredObject>>("list " + prefix, () => bucket.List(prefix, after));

        public Task<IReadOnlyList<string>> ListDirectoriesAsync(string prefix, CancellationToken cancellationToken) =>
            RunAsync("directories " + prefix, () => bucket.ListDirectories(prefix));

        public Task DeleteAsync(string name, CancellationToken cancellationToken) =>
            RunAsync("delete " + name, () => bucket.Delete(name));

        public void Dispose() => Volatile.Write(ref isDead, true);

        async Task<T> RunAsync<T>(string request, Func<T> operation)
        {
            await Task.Delay(Latency);
            lock (bucket.gate)
            {
                if (isDead)
                    throw new BackupException(BackupFailure.Unreachable, "the process has crashed");
                if (FailureRate == 0)
                    return operation();
                var attempt = attempts[request] = attempts.GetValueOrDefault(request) + 1;
                var random = new Random((int)Crc32C.Compute(Encoding.UTF8.GetBytes($"{Seed} {request} {attempt}")));
                if (random.NextDouble() >= FailureRate)
                    return operation();
                isDead = random.NextDouble() < CrashRate;
                if (random.Next(2) == 0)
                    operation();
                throw new BackupException(BackupFailure.Unreachable, $"{request} has failed");
            }
        }
    }
}
