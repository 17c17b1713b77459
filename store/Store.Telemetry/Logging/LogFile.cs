using System.Collections.Concurrent;
using System.Globalization;
using System.IO.Compression;
using Store.Protocol;

namespace Store.Telemetry.Logging;

/// <summary>
/// Writes a log file and rotates it by size, using etcd's naming scheme. For example, "etcd.log" becomes
/// "etcd-2026-01-31T12-00-00.000.log", which is optionally compressed. Rotated files are deleted by age and count.
/// </summary>
/// <param name="path">An absolute path in an existing directory.</param>
public sealed class LogFile(string path, LogRotation? rotation, TimeProvider time, UnixFileMode mode) : LogOutput
{
    const string TimeFormat = "yyyy-MM-dd'T'HH-mm-ss.fff";
    const string CompressedSuffix = ".gz";
    const UnixFileMode Execute = UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    readonly (DateTimeOffset Time, long Timestamp) start = (time.GetUtcNow(), time.GetTimestamp());

    /// <summary>
    /// The monotonic timestamps at which this process rotated files, keyed by the time in the file name. They are
    /// needed because file names do not reflect the order or age of the files after a wall clock jump.
    /// </summary>
    readonly ConcurrentDictionary<DateTime, long> rotated = [];
    FileStream file = OpenFile(path, mode);
    Task pruning = Task.CompletedTask;

    /// <summary>
    /// Opens a log file with the permissions that the original umask allows, as etcd does, because log shippers run as
    /// different users.
    /// </summary>
    public static LogFile Open(string path, LogRotation? rotation, TimeProvider time) =>
        Open(path, rotation, time, "--log-outputs", FileModes.Shared & ~Execute);

    /// <summary>Opens a log file that only the user of this process can access.</summary>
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
        // Seek to the end, because .NET does not use O_APPEND. Otherwise, the file would start with zeros after
        // logrotate truncates it (copytruncate).
        if (file.CanSeek)
            file.Seek(0, SeekOrigin.End);
        if (rotation is not null && file.Position > 0 && file.Position + line.Length > rotation.MaxBytes)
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
        // The process umask denies access to other users (see FileModes). The mode of an existing file is preserved.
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
            // Rotation is retried when the next line is written.
        }
    }

    void Rotate(LogRotation rule)
    {
        var now = rule.LocalTime ? time.GetLocalNow() : time.GetUtcNow();
        var rotatedPath =
            $"{WithoutExtension}-{now.ToString(TimeFormat, CultureInfo.InvariantCulture)}{Path.GetExtension(path)}";
        rotated[TimeOf(rotatedPath).GetValueOrDefault()] = time.GetTimestamp();
        // Rename the file while it is still open, so that logging can continue in it if the rename fails. The path may
        // not exist if the previous rotation failed to open the new file, or if the file was removed externally.
        if (File.Exists(path))
            File.Move(path, rotatedPath, overwrite: true);
        var full = file;
        file = OpenFile(path, mode);
        full.Dispose();
        // Compression is slow and must not block logging.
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
                    (rule.MaxFiles > 0 && i >= rule.MaxFiles)
                    || (rule.MaxAge > TimeSpan.Zero && AgeOf(old[i].Time!.Value, rule) > rule.MaxAge)
                )
                {
                    File.Delete(old[i].Name);
                    rotated.TryRemove(old[i].Time!.Value, out _);
                }
                else if (rule.Compress && !old[i].Name.EndsWith(CompressedSuffix, StringComparison.Ordinal))
                    Compress(old[i].Name);
            }
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // Pruning is retried at the next rotation.
        }
    }

    /// <summary>
    /// Returns the age of a rotated file. For a file that was rotated before this process started, the age is computed
    /// from the time in its name. The current time is then taken to be the wall clock or the startup time plus the
    /// uptime, whichever is earlier.
    /// </summary>
    TimeSpan AgeOf(DateTime name, LogRotation rule)
    {
        if (rotated.TryGetValue(name, out var timestamp))
            return time.GetElapsedTime(timestamp);
        var now = new[] { time.GetUtcNow(), start.Time + time.GetElapsedTime(start.Timestamp) }.Min();
        return (rule.LocalTime ? TimeZoneInfo.ConvertTime(now, time.LocalTimeZone) : now).DateTime - name;
    }

    /// <summary>
    /// Parses the time in the name of a rotated file. Returns <c>null</c> if the name does not match the rotation
    /// pattern.
    /// </summary>
    DateTime? TimeOf(string name)
    {
        var plain = name.EndsWith(CompressedSuffix, StringComparison.Ordinal) ? name[..^CompressedSuffix.Length] : name;
        var extension = Path.GetExtension(path);
        if (
            !plain.EndsWith(extension, StringComparison.Ordinal)
            || plain.Length <= WithoutExtension.Length + 1 + extension.Length
        )
            return null;
        var stamp = plain[(WithoutExtension.Length + 1)..^extension.Length];
        return DateTime.TryParseExact(
            stamp,
            TimeFormat,
            CultureInfo.InvariantCulture,
            DateTimeStyles.None,
            out var timestamp
        )
            ? timestamp
            : null;
    }

    /// <summary>
    /// Compresses a rotated file unless it is a symbolic link. Another user with write access to the directory could
    /// create a link to a file that only this process is allowed to read.
    /// </summary>
    static void Compress(string name)
    {
        using (var plain = File.OpenRead(name))
        {
            if (NameOf(plain) != Path.GetFileName(name))
                return;
            using var packed = new GZipStream(File.Create(name + CompressedSuffix), CompressionLevel.Optimal);
            plain.CopyTo(packed);
        }
        File.SetUnixFileMode(name + CompressedSuffix, File.GetUnixFileMode(name));
        File.Delete(name);
    }

    /// <summary>
    /// Returns the real name of an open file, even if it was opened through a symbolic link. If /proc is not available,
    /// the link is resolved from the path instead of the file descriptor.
    /// </summary>
    static string NameOf(FileStream opened)
    {
        var descriptor = $"/proc/self/fd/{opened.SafeFileHandle.DangerousGetHandle()}";
        var target = File.ResolveLinkTarget(Path.Exists(descriptor) ? descriptor : opened.Name, false);
        return Path.GetFileName(target?.FullName ?? opened.Name);
    }
}
