using System.Collections.Concurrent;
using System.Globalization;
using System.IO.Compression;
using Store.Protocol;

namespace Store.Telemetry.Logging;

/// <summary>
/// A log file that is rotated by size, with etcd's names: "etcd.log" becomes "etcd-2026-01-31T12-00-00.000.log",
/// optionally compressed. Old files are deleted by age and count.
/// </summary>
/// <param name="path">An absolute path in a directory that exists.</param>
public sealed class LogFile(string path, LogRotation? rotation, TimeProvider time, UnixFileMode mode) : LogOutput
{
    const string TimeForm = "yyyy-MM-dd'T'HH-mm-ss.fff";
    const string Compressed = ".gz";
    const UnixFileMode Execute = UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    readonly (DateTimeOffset Time, long Timestamp) start = (time.GetUtcNow(), time.GetTimestamp());

    /// <summary>For the files that this process has rotated, by the time in their names: when, by the monotonic clock.
    /// After a jump of the wall clock, names show neither their order nor their age.</summary>
    readonly ConcurrentDictionary<DateTime, long> rotated = [];
    FileStream file = OpenFile(path, mode);
    Task pruning = Task.CompletedTask;

    /// <summary>For whom the umask lets in, as etcd's: log shippers have users of their own.</summary>
    public static LogFile Open(string path, LogRotation? rotation, TimeProvider time) =>
        Open(path, rotation, time, "--log-outputs", FileModes.Shared & ~Execute);

    /// <summary>For the user of this process alone.</summary>
    public static LogFile OpenPrivate(string path, LogRotation? rotation, TimeProvider time, string flag) =>
        Open(path, rotation, time, flag, UnixFileMode.UserRead | UnixFileMode.UserWrite);

    static LogFile Open(string path, LogRotation? rotation, TimeProvider time, string flag, UnixFileMode mode)
    {
        try
        {
            var full = Path.GetFullPath(
                path.StartsWith("file://", StringComparison.Ordinal) ? new Uri(path).LocalPath : path
            );
            var directory = Path.GetDirectoryName(full)!;
            if (!Directory.Exists(directory))
            {
                Directory.CreateDirectory(directory);
                if (mode.HasFlag(UnixFileMode.GroupRead))
                    File.SetUnixFileMode(directory, FileModes.Shared);
            }
            return new(full, rotation, time, mode);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or UriFormatException)
        {
            throw new ConfigurationException($"{flag} {path} cannot be written: {exception.Message}");
        }
    }

    public override void Write(ReadOnlySpan<byte> line)
    {
        // .NET has no O_APPEND. After logrotate's copytruncate, zeros would otherwise precede the line.
        if (file.CanSeek)
            file.Seek(0, SeekOrigin.End);
        if (rotation is not null && file.Position > 0 && file.Position + line.Length > rotation.BytesMax)
            TryRotate(rotation);
        file.Write(line);
        file.Flush();
    }

    public override void Dispose()
    {
        file.Dispose();
        pruning.Wait();
    }

    static FileStream OpenFile(string path, UnixFileMode mode)
    {
        var isNew = !File.Exists(path);
        var opened = new FileStream(
            path,
            new FileStreamOptions
            {
                Mode = FileMode.OpenOrCreate,
                Access = FileAccess.Write,
                Share = FileShare.ReadWrite | FileShare.Delete,
                UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
            }
        );
        // The umask of this process leaves nothing to others (FileModes). Who has changed the mode of a file keeps it.
        if (isNew)
            File.SetUnixFileMode(opened.SafeFileHandle, mode);
        return opened;
    }

    void TryRotate(LogRotation rule)
    {
        try
        {
            Rotate(rule);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // Tried again with the next line.
        }
    }

    void Rotate(LogRotation rule)
    {
        var now = rule.LocalTime ? time.GetLocalNow() : time.GetUtcNow();
        var rotatedPath =
            $"{WithoutExtension}-{now.ToString(TimeForm, CultureInfo.InvariantCulture)}{Path.GetExtension(path)}";
        rotated[TimeOf(rotatedPath).GetValueOrDefault()] = time.GetTimestamp();
        // The open file goes along under its new name: where that cannot be, lines go on into the full one. The old
        // name is gone when the new file could not be opened the last time, or when somebody has taken the file away.
        if (File.Exists(path))
            File.Move(path, rotatedPath, overwrite: true);
        var full = file;
        file = OpenFile(path, mode);
        full.Dispose();
        // Compressing takes time, and whoever logs must not wait for it.
        pruning = pruning.ContinueWith(_ => Prune(rule), TaskScheduler.Default);
    }

    string WithoutExtension => path[..^Path.GetExtension(path).Length];

    void Prune(LogRotation rule)
    {
        try
        {
            var old = Directory
                .GetFiles(Path.GetDirectoryName(path)!, Path.GetFileName(WithoutExtension) + "-*")
                .Select(name => (Name: name, Time: TimeOf(name)))
                .Where(f => f.Time is not null)
                .OrderByDescending(f => (rotated.GetValueOrDefault(f.Time!.Value, long.MinValue), f.Time))
                .ToArray();
            for (var i = 0; i < old.Length; i++)
            {
                if (
                    (rule.FilesMax > 0 && i >= rule.FilesMax)
                    || (rule.AgeMax > TimeSpan.Zero && AgeOf(old[i].Time!.Value, rule) > rule.AgeMax)
                )
                {
                    File.Delete(old[i].Name);
                    rotated.TryRemove(old[i].Time!.Value, out _);
                }
                else if (rule.Compress && !old[i].Name.EndsWith(Compressed, StringComparison.Ordinal))
                    Compress(old[i].Name);
            }
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // Tried again with the next rotation.
        }
    }

    /// <summary>Of a file from before this process started, the smaller of its ages by the wall clock now and by the
    /// wall clock at the start.</summary>
    TimeSpan AgeOf(DateTime name, LogRotation rule)
    {
        if (rotated.TryGetValue(name, out var timestamp))
            return time.GetElapsedTime(timestamp);
        var now = new[] { time.GetUtcNow(), start.Time + time.GetElapsedTime(start.Timestamp) }.Min();
        return (rule.LocalTime ? TimeZoneInfo.ConvertTime(now, time.LocalTimeZone) : now).DateTime - name;
    }

    /// <summary>Null for a file that is none of ours.</summary>
    DateTime? TimeOf(string name)
    {
        var plain = name.EndsWith(Compressed, StringComparison.Ordinal) ? name[..^Compressed.Length] : name;
        var extension = Path.GetExtension(path);
        if (
            !plain.EndsWith(extension, StringComparison.Ordinal)
            || plain.Length <= WithoutExtension.Length + 1 + extension.Length
        )
            return null;
        var stamp = plain[(WithoutExtension.Length + 1)..^extension.Length];
        return DateTime.TryParseExact(stamp, TimeForm, CultureInfo.InvariantCulture, DateTimeStyles.None, out var then)
            ? then
            : null;
    }

    /// <summary>Others may write to the directory, and a link of theirs could lead to a file that only this process may
    /// read.</summary>
    static void Compress(string name)
    {
        using (var plain = File.OpenRead(name))
        {
            if (NameOf(plain) != Path.GetFileName(name))
                return;
            using var packed = new GZipStream(File.Create(name + Compressed), CompressionLevel.Optimal);
            plain.CopyTo(packed);
        }
        File.SetUnixFileMode(name + Compressed, File.GetUnixFileMode(name));
        File.Delete(name);
    }

    /// <summary>The name of the file itself, even if it was opened through a link. Without /proc, the link is
    /// resolved by name.</summary>
    static string NameOf(FileStream opened)
    {
        var descriptor = $"/proc/self/fd/{opened.SafeFileHandle.DangerousGetHandle()}";
        var target = File.ResolveLinkTarget(Path.Exists(descriptor) ? descriptor : opened.Name, false);
        return Path.GetFileName(target?.FullName ?? opened.Name);
    }
}
