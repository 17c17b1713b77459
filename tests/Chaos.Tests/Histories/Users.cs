namespace Chaos.Tests;

/// <summary>The names in the clients' certificates, which identify users once authentication is enabled.</summary>
static class Users
{
    public const string Root = "root";
    public const string Agent = "agent";
    public const string AgentRole = "store:backup";

    /// <summary>Has a role for all keys of the workload. Its name also names the keyspace outside tenants.</summary>
    public const string App = "app";

    /// <summary>Gains and loses read permissions, and may never write.</summary>
    public const string Guest = "guest";

    /// <summary>Returns the name of a tenant, its keyspace and its only user.</summary>
    public static string Tenant(int number) => $"tenant-{number}";

    public static string KeyspaceOf(string user) => user is Root or Guest ? App : user;
}
