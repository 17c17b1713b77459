using Store.Backup.Targets;

namespace Store.Backup.Tests;

/// <summary>A real object storage server with a dedicated bucket or container for one test.</summary>
interface IObjectServer : IAsyncDisposable
{
    Uri Url { get; }

    /// <summary>Returns the backup location on this server.</summary>
    /// <param name="proxy">The URL of a proxy, or <c>null</c> to connect directly.</param>
    LocationOptions Location(Uri? proxy = null);

    IBackupTarget OpenWithPageSize(int objects);

    /// <summary>A location whose bucket or container does not exist.</summary>
    LocationOptions MissingLocation { get; }

    /// <summary>The value of the agent's <c>--location</c> flag.</summary>
    string LocationFlag { get; }

    IReadOnlyList<string> Flags(Uri proxy);

    /// <summary>The response that this kind of server sends when its storage is full.</summary>
    Rejection StorageFullResponse { get; }

    void SetCredentials(bool valid);

    void RemoveCredentials();
}
