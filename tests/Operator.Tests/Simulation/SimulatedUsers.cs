using System.Globalization;

namespace Operator.Tests;

/// <summary>
/// Simulates the authentication state that an operator can observe: passwords, the root role, whether authentication is
/// enabled, and the tokens that each process accepts. A process loses its tokens when it stops, and a token expires
/// after five minutes without use.
/// </summary>
sealed class SimulatedUsers(TimeProvider time)
{
    static readonly TimeSpan TimeToLive = TimeSpan.FromMinutes(5);

    /// <summary>Describes one user.</summary>
    /// <param name="HasBackupRole">Whether the user has the role that backup agents use.</param>
    /// <param name="HasReadWriteRole">
    /// Whether the user has the read-write role that is granted to the client certificate user.
    /// </param>
    internal sealed record User(string Password, bool Root, bool HasBackupRole = false, bool HasReadWriteRole = false)
    {
        /// <summary>The tenant that the user belongs to, or <c>null</c> if there is none.</summary>
        public string? Tenant { get; init; }
    }

    readonly Dictionary<string, Dictionary<string, (string User, DateTimeOffset Seen)>> tokensByProcess = new(
        StringComparer.Ordinal
    );
    int tokens;

    public bool Enabled { get; private set; }

    /// <summary>The auth revision, which increases with every change to users through the API.</summary>
    public ulong Revision { get; set; } = 1;

    public SortedDictionary<string, User> Users { get; } = new(StringComparer.Ordinal);

    public SimulatedTenants Tenants => field ??= new(this);

    public SimulatedMoves Moves => field ??= new(this);

    /// <summary>Enables authentication.</summary>
    /// <returns>The error message, or <c>null</c> on success.</returns>
    public string? Enable()
    {
        if (!Users.TryGetValue("root", out var root))
            return "etcdserver: root user does not exist";
        if (!root.Root)
            return "etcdserver: root user does not have root role";
        if (!Enabled)
            tokensByProcess.Clear();
        Enabled = true;
        return null;
    }

    public void Disable() => Enabled = false;

    /// <summary>Issues a token, which every running process receives through the Raft log.</summary>
    public string Authenticate(string user, IEnumerable<StoreProcess> processes)
    {
        var token = string.Create(CultureInfo.InvariantCulture, $"token.{++tokens}");
        foreach (var process in processes)
            TokensOf(process)[token] = (user, time.GetUtcNow());
        return token;
    }

    /// <summary>
    /// Returns the user that a token belongs to, or <c>null</c> if the process does not know the token.
    /// </summary>
    public User? Find(StoreProcess process, string token)
    {
        if (!TokensOf(process).TryGetValue(token, out var login) || time.GetUtcNow() - login.Seen >= TimeToLive)
            return null;
        TokensOf(process)[token] = (login.User, time.GetUtcNow());
        return Users.GetValueOrDefault(login.User);
    }

    /// <summary>Changes a user's password and invalidates the user's tokens.</summary>
    public void SetPassword(string user, string password)
    {
        Users[user] = Users[user] with { Password = password };
        foreach (var tokens in tokensByProcess.Values)
        {
            foreach (var token in tokens.Where(token => token.Value.User == user).Select(token => token.Key).ToList())
                tokens.Remove(token);
        }
    }

    Dictionary<string, (string User, DateTimeOffset Seen)> TokensOf(StoreProcess process) =>
        tokensByProcess.TryGetValue(process.Ip, out var tokens)
            ? tokens
            : tokensByProcess[process.Ip] = new(StringComparer.Ordinal);
}
