# nohup sets SIGHUP to be ignored, but Node resets that at startup. Detect it here and pass it on as THAW_NOHUP.
while read -r name signals; do
  case $name$signals in
    SigIgn:*[13579bdf]) export THAW_NOHUP=1 ;;
  esac
done 2>/dev/null </proc/self/status || :
