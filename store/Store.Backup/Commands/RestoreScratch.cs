using System.CommandLine;
using Store.Cli.Options;
using Store.Storage.Files;

namespace Store.Backup.Commands;

/// <summary>
/// Manages a dedicated scratch directory for the downloads and unpacked backups of a restore. By default, it is on the
/// same disk as the restored state. Other files in the parent directory are never touched.
/// </summary>
sealed class RestoreScratch : IDisposable
{
    public static readonly Option<string> Parent = CommandOptions.Value(
        "--scratch-dir",
        "DIR",
        "Directory for downloads and unpacked backups. Defaults to the parent of the data directory."
    );

    public static readonly Option<bool> Once = CommandOptions.Switch(
        "--once",
        "Make the restore idempotent: do nothing if this member is already restored, and resume if a previous"
            + " restore was interrupted."
    );

    public RestoreScratch(ParseResult parsed, string dataDirectory)
    {
        var data = Path.TrimEndingDirectorySeparator(Path.GetFullPath(dataDirectory));
        var parent = parsed.GetValue(Parent) ?? Path.GetDirectoryName(data)!;
        DirectoryPath = Path.Combine(parent, Path.GetFileName(data) + ".restoring");
        PrivateFile.CreateDirectory(DirectoryPath);
        // Remove the other files of an interrupted restore. This is safe with --once, because no other process can be
        // restoring this member.
        foreach (var entry in parsed.GetValue(Once) ? new DirectoryInfo(DirectoryPath).GetFileSystemInfos() : [])
        {
            if (entry is not DirectoryInfo directory)
                entry.Delete();
            else if (directory.FullName != Path.GetFullPath(PartsPath))
                directory.Delete(recursive: true);
        }
    }

    public string DirectoryPath { get; }

    /// <summary>The directory of the downloaded parts, with which an interrupted restore resumes.</summary>
    public string PartsPath => Path.Combine(DirectoryPath, "parts");

    public void Dispose()
    {
        try
        {
            Directory.Delete(DirectoryPath);
        }
        catch (IOException)
        {
            // Another restore with the same --scratch-dir is still using the directory, or it has downloads.
        }
    }
}
