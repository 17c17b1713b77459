using Store.Agent;

namespace Store;

/// <summary>Where a restore puts what it unpacks or brings here: a folder of its own, on the disk that has to take the
/// restored state, too. What lies beside it belongs to others.</summary>
sealed class RestoreScratch : IDisposable
{
    public RestoreScratch(CommandArguments arguments, string dataDirectory)
    {
        var data = Path.TrimEndingDirectorySeparator(Path.GetFullPath(dataDirectory));
        var parent = arguments.TextOrNull("scratch-dir") ?? Path.GetDirectoryName(data)!;
        Folder = Path.Combine(parent, Path.GetFileName(data) + ".restoring");
        // What an interrupted restore has left: nobody else restores this member.
        if (arguments.Has("once") && Directory.Exists(Folder))
            Directory.Delete(Folder, recursive: true);
        PrivateFile.CreateFolder(Folder);
    }

    public string Folder { get; }

    public void Dispose()
    {
        try
        {
            Directory.Delete(Folder);
        }
        catch (IOException)
        {
            // Another restore with the same --scratch-dir is at work in it.
        }
    }
}
