"""The third-party runtimes' contents. `tests/test_runtimes_on_grid.py` checks these lists."""

MODULES_3_12 = """
__future__ __hello__ __phello__ _abc _ast _asyncio _bisect _blake2 _bz2 _codecs _codecs_cn
_codecs_hk _codecs_iso2022 _codecs_jp _codecs_kr _codecs_tw _collections _collections_abc
_compat_pickle _compression _contextvars _crypt _csv _datetime _decimal _elementtree _functools
_heapq _imp _io _json _locale _lsprof _markupbase _md5 _multibytecodec _opcode _operator _pickle
_py_abc _pydatetime _pylong _queue _random _sha1 _sha2 _sha3 _signal _sitebuiltins _socket _sqlite3
_sre _stat _statistics _string _strptime _struct _symtable _sysconfigdata__wasi_wasm32-wasi
_testbuffer _testcapi _testclinic _testinternalcapi _thread _threading_local _tokenize _tracemalloc
_typing _warnings _weakref _weakrefset _xxtestfuzz _zoneinfo abc aifc argparse array ast asyncio
atexit audioop base64 bdb binascii bisect builtins bz2 cProfile calendar cgi cgitb chunk cmath cmd
code codecs codeop collections colorsys compileall concurrent configparser contextlib contextvars
copy copyreg crypt csv dataclasses datetime dbm decimal difflib dis doctest email encodings enum
errno faulthandler filecmp fileinput fnmatch fractions ftplib functools gc genericpath getopt
getpass gettext glob graphlib gzip hashlib heapq hmac html http imaplib imghdr importlib inspect io
ipaddress itertools json keyword linecache locale logging mailbox mailcap marshal math mimetypes
modulefinder netrc nntplib ntpath nturl2path numbers opcode operator optparse os pathlib pdb pickle
pickletools pipes pkgutil platform plistlib poplib posix posixpath pprint profile pstats py_compile
pyclbr pydoc pyexpat queue quopri random re reprlib runpy sched secrets select selectors shelve
shlex shutil signal site smtplib sndhdr socket socketserver sqlite3 sre_compile sre_constants
sre_parse stat statistics string stringprep struct subprocess sunau symtable sys sysconfig tabnanny
tarfile telnetlib tempfile textwrap this threading time timeit token tokenize tomllib trace
traceback tracemalloc types typing unicodedata unittest urllib uuid warnings wave weakref wsgiref
xml xmlrpc xxsubtype zipapp zipfile zipimport zlib zoneinfo
"""

MODULES_3_15 = """
PIL __future__ __hello__ __phello__ _abc _aix_support _android_support _apple_support _ast
_ast_unparse _asyncio _bisect _blake2 _bz2 _codecs _codecs_cn _codecs_hk _codecs_iso2022 _codecs_jp
_codecs_kr _codecs_tw _collections _collections_abc _colorize _compat_pickle _contextvars _csv
_datetime _elementtree _functools _heapq _hmac _host _imp _io _json _locale _lsprof _lzma
_markupbase _math_integer _md5 _missing_stdlib_info _multibytecodec _opcode _opcode_metadata
_operator _osx_support _pickle _py_abc _py_warnings _pydatetime _pydecimal _pyio _pylong _pyrepl
_queue _random _sha1 _sha2 _sha3 _signal _sitebuiltins _socket _sqlite3 _sre _stat _statistics
_string _strptime _struct _suggestions _symtable _sysconfig _sysconfigdata__wasi_wasm32-wasi _thread
_threading_local _tokenize _tracemalloc _types _typing _warnings _weakref _weakrefset _zoneinfo abc
annotationlib antigravity argparse array ast asyncio atexit attr attrs base64 bdb binascii bisect
bs4 builtins bz2 cProfile calendar charset_normalizer cloudpickle cmath cmd code codecs codeop
collections colorsys compileall compression concurrent configparser contextlib contextvars contourpy
copy copyreg csv ctypes cycler dataclasses datetime dateutil dbm decimal defusedxml difflib dis
doctest email encodings enum errno et_xmlfile faulthandler filecmp fileinput fnmatch fontTools
formulaic fractions ftplib functools gc genericpath getopt getpass gettext glob graphlib gzip
hashlib heapq hmac host html html5lib http imaplib importlib inspect interface_meta io ipaddress
isympy itertools jinja2 joblib json keyword kiwisolver linecache locale logging lxml lzma mailbox
markupsafe marshal math matplotlib mimetypes mmap modulefinder more_itertools mpmath multiprocessing
narwhals netrc networkx ntpath nturl2path numbers numpy opcode openpyxl operator optparse os
packaging pandas pathlib patsy pdb pickle pickletools pkgutil platform plistlib poplib posix
posixpath pprint profile profiling pstats py_compile pyclbr pydoc pydoc_data pyexpat pylab pyparsing
pypdf queue quopri random re regex reportlab reportlab_mods reportlab_settings reprlib rlcompleter
runpy sched scipy seaborn secrets select selectors shelve shlex shutil signal site six sklearn
smtplib socket socketserver soupsieve sqlite3 stat statistics statsmodels string stringprep struct
subprocess sympy symtable sys sysconfig tabnanny tabulate tarfile tempfile textwrap this threading
threadpoolctl time timeit tlz token tokenize tomli_w tomllib toolz tqdm trace traceback tracemalloc
types typing typing_extensions tzdata unicodedata unittest urllib uuid warnings wave weakref
webbrowser webencodings wrapt wsgiref xlrd xlsxwriter xml xmlrpc xmltodict yaml zipapp zipfile
zipimport zlib zoneinfo
"""

VERSIONS_3_15 = """
PIL=13.0.0 attr=26.1.0 attrs=26.1.0 bs4=4.15.0 charset_normalizer=3.5.2 cloudpickle=3.1.2
contourpy=1.4.0 cycler=0.12.1 dateutil=2.9.0.post0 defusedxml=0.7.1 et_xmlfile=2.0.0
fontTools=4.67.0 formulaic=1.2.2 html5lib=1.1 interface_meta=2.0.1 jinja2=3.1.6 joblib=1.6.0
kiwisolver=1.5.1 lxml=6.1.3 markupsafe=3.0.4 matplotlib=3.11.2 more_itertools=11.2.1 mpmath=1.3.0
narwhals=2.27.1 networkx=3.7 numpy=2.5.2 openpyxl=3.1.5 packaging=26.3 pandas=3.0.6 patsy=1.0.3
pyparsing=3.3.3 pypdf=6.21.1 regex=2026.9.29 reportlab=5.0.1 scipy=1.18.1 seaborn=0.13.2 six=1.17.0
sklearn=1.9.1 soupsieve=3.0.3 statsmodels=0.15.0 sympy=1.14.0 tabulate=0.10.0 threadpoolctl=3.7.0
tomli_w=1.2.0 toolz=1.2.0 tqdm=4.70.1 typing_extensions=4.16.0 tzdata=2026.5 webencodings=0.6.1
wrapt=2.5.1 xlrd=2.0.2 xlsxwriter=3.2.9 xmltodict=1.0.4 yaml=6.0.3
"""
