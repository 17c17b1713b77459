using System.CommandLine;
using Store.Agent.Scratch;

namespace Store.Commands.Snapshots;

/// <summary>Where a restore puts what it unpacks or brings here: a folder of its own, on the disk that has to take the
/// restored state, too. What lies beside it belongs to others.</summary>
sealed class RestoreScratch : IDisposable
{
    public static readonly Option<string> Parent = CommandOptions.Value(
        "--scratch-dir",
        "DIR",
        "For downloads and unpacked backups; by default, beside the data directory."
    );

    public static readonly Option<bool> Once = CommandOptions.Switch(
        "--once",
        "Do nothing if this member is already restored, and start over after an interrupted restore."
    );

    public RestoreScratch(ParseResult parsed, string dataDirectory)
    {
        var data = Path.TrimEndingDirectorySeparator(Path.GetFullPath(dataDirectory));
        var parent = parsed.GetValue(Parent) ?? Path.GetDirectoryName(data)!;
        Folder = Path.Combine(parent, Path.GetFileName(data) + ".restoring");
        // What an interrupted restore has left: nobody else restores this member.
        if (parsed.GetValue(Once) && Directory.Exists(Folder))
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
