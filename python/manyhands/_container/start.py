"""The script that a unit runs. Any Python 3 must be able to parse it."""

import sys

if sys.version_info[:2] < (3, 9):
    sys.exit("the image has Python %d.%d, but calls need 3.9 or newer" % sys.version_info[:2])

if __name__ == "__main__":
    from manyhands._container.guest import main

    main()
